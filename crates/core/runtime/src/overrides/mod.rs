//! Additions to Rhai's standard functions, and replacements for some of them.
//!
//! * [`standard_functions`]: functions that Rhai lacks, or whose results surprise
//! * `bounded_functions`: versions that obey the limits of a run before they allocate
//! * `callbacks`, `sorting`: `map`, `filter`, `sort` and other functions that call closures

pub(crate) mod bounded_functions;
pub(crate) mod callbacks;
pub(crate) mod sorting;
pub mod standard_functions;

pub(crate) fn module() -> rhai::Module {
    let mut module = standard_functions::module();
    standard_functions::replace_index_of(&mut module);
    bounded_functions::register(&mut module);
    callbacks::register(&mut module);
    sorting::register(&mut module);
    module
}
