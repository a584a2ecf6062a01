//! `check`, the advice in errors, and the language server.

mod check;
mod lsp;
mod mistakes;
