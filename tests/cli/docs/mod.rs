//! The help, and the examples of the README and the book.

mod commands_page;
mod doc;
mod help;
mod howto_pages;
mod picture;
mod plain_rhai_page;
mod readme;
mod reference_pages;
mod repl_page;
mod scripts_page;
mod tour;
mod tutorials;
