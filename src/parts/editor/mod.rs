//! The linter and the language server of `crates/editor`: warnings and advice for every run, `check` and `lsp`.

pub(super) mod checks;
#[cfg(feature = "cli")]
pub(crate) mod commands;

#[cfg(feature = "cli")]
pub(crate) use agencysh_lsp::Inference;
