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

#[test]
fn short_forms_exist_only_with_their_namespace() {
    let host = agencysh::Host::builder().build().unwrap();

    for call in [
        r#""X".get()"#,
        r#"set("X", 1)"#,
        r#""X".exists()"#,
        "leader()",
        r#""agent".servers()"#,
    ] {
        assert_eq!(host.eval(call).unwrap_err().kind(), "script.unknown_function", "{call}");
    }
    assert_eq!(host.eval("agency::leader()").unwrap_err().kind(), "agency.no_target");

    let of_strings = r#"let text = "abcd";
        text.replace("a", "x"); text.remove("b"); text.set(0, 'y');
        `${text.pop()} ${text.get(1)} ${text}`"#;
    assert_eq!(host.eval(of_strings).unwrap().value.to_string(), "d c yc");
}

#[test]
fn each_method_of_an_agency_or_a_cluster_has_a_short_form() {
    let host = agencysh::Host::builder().build().unwrap();

    for (namespace, without_target) in [("agency", "agency.no_target"), ("cluster", "cluster.not_ours")] {
        let handle = agencysh_natives::handle::type_named(namespace).unwrap();
        for (method, count) in CATALOGUE.methods(handle) {
            let call = format!("{namespace}::{method}({})", vec!["()"; count].join(", "));
            assert_eq!(host.eval(&call).unwrap_err().kind(), without_target, "{call}");
            assert!(
                CATALOGUE.function_docs(namespace).any(|doc| doc.name == method),
                "{call}"
            );
        }
    }
}

#[test]
fn javascript_can_require_each_module_of_the_manager_that_is_in_the_prelude() {
    let paths = CATALOGUE.prelude().map(|(_, path)| path);
    let of_manager: Vec<&str> = paths.filter(|path| path.starts_with("agency/")).collect();
    assert_eq!(of_manager, agencysh_js::loader::lookup::MANAGER_MODULES);
}
