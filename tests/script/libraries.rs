//! The libraries in the catalogue fit together, and the lists that are made at compile time are right.

use std::collections::BTreeSet;

use agencysh::unstable::CATALOGUE;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;

#[test]
fn no_two_libraries_use_the_same_name() {
    for names in [CATALOGUE.module_names(), CATALOGUE.namespaces().collect()] {
        let mut seen = BTreeSet::new();
        for name in names {
            assert!(seen.insert(name), "{name}");
        }
    }
}

#[test]
fn the_public_functions_are_those_that_the_parser_finds() {
    let mut parser = rhai::Engine::new_raw();
    parser.set_max_expr_depths(0, 0);

    for module in CATALOGUE.module_names() {
        let ast = parser.compile(CATALOGUE.module_source(module).unwrap()).unwrap();
        let parsed: BTreeSet<_> = ast
            .iter_functions()
            .filter(|function| function.access.is_public() && !function.name.starts_with(CLOSURE_PREFIX))
            .map(|function| (function.name, function.params.len()))
            .collect();

        let listed = CATALOGUE.public_functions(module).iter().copied();
        assert_eq!(listed.collect::<BTreeSet<_>>(), parsed, "{module}");
    }
}

#[test]
fn every_namespace_has_a_summary() {
    for namespace in CATALOGUE.built_in_namespaces() {
        assert!(CATALOGUE.summary(namespace).is_some(), "{namespace}");
    }
}

#[test]
fn every_module_is_documented() {
    for name in CATALOGUE.module_names() {
        // A module of constants has only a module comment.
        let has_functions = CATALOGUE.module_source(name).unwrap().contains("\nfn ");
        assert_eq!(!CATALOGUE.module_reference(name).is_empty(), has_functions, "{name}");
    }
}

#[test]
fn the_internal_modules_and_those_of_the_prelude_exist() {
    for library in CATALOGUE.libraries() {
        for internal in library.internal {
            let mut names = library.modules.iter().map(|module| std::path::Path::new(module.name));
            assert!(names.any(|name| name.starts_with(internal)), "{internal}");
        }
        for (_, path) in library.prelude {
            assert!(library.module(path).is_some(), "{path}");
        }
    }
}
