//! `doc`, `definitions` and `completions`.

use agencysh::unstable::CATALOGUE;
use agencysh_natives::reference::arangosh_names;
use agencysh_natives::reference::arangosh_names::find;

use crate::repl::Repl;
use crate::repl::arangosh::check;
use crate::support::{Folder, agencysh, assert_contains, assert_exit, assert_prints};

/// Checks a part of the page of each name. One session shows them all, as each process would build the reference again.
#[track_caller]
fn assert_pages(pages: &[(&str, &str)]) {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.env("PAGER", "cat");
    });
    for &(name, part) in pages {
        check(&mut repl, &[(format!(":doc {name}").as_str(), part)]);
    }
}

#[test]
fn a_method_is_found_under_both_of_its_names() {
    let method = agencysh(&["doc", "agency.increment"]).stdout;
    assert_eq!(method, agencysh(&["doc", "agency::increment"]).stdout);
    for part in ["agency::increment(", "Errors: ", "arangosh equivalent: ", "Example:"] {
        assert_contains(&method, part);
    }
}

#[test]
fn the_standard_library_is_found_under_the_names_that_scripts_use() {
    assert_pages(&[
        ("log.bump_term", "log.bump_term("),
        ("job.state()", "job.state("),
        ("jobs", "jobs::all("),
        ("collection", "collection.insert("),
        ("server", "server.kill("),
        ("server", "server.reboot_id("),
        ("Shard", "The properties of a shard: cluster, "),
    ]);
}

#[test]
fn the_declared_options_are_listed() {
    for (function, line) in [
        ("process::run", "\n* `new_group: boolean = false`: "),
        ("servers::set_maintenance", "\n* `timeout: seconds = 120`\n"),
        ("log.set_leader", "\n* `wait: boolean = true`: "),
    ] {
        let text = agencysh(&["doc", function]).stdout;
        assert!(text.contains(line) && !text.contains("Option `"), "{text}");
    }
}

#[test]
fn an_internal_function_is_found_by_its_name_but_not_listed() {
    for name in [
        "arango::request_raw",
        "request_raw",
        "model.target_problem",
        "getOptions",
    ] {
        assert_contains(&agencysh(&["doc", name]).stdout, "Internal: ");
    }
    for list in [
        &["doc"][..],
        &["doc", "arango"],
        &["doc", "request"],
        &["doc", "request_r"],
    ] {
        assert!(!agencysh(list).stdout.contains("request_raw"), "{list:?}");
    }
}

#[test]
fn internal_modules_are_not_in_the_reference() {
    let all = agencysh(&["doc"]).stdout;
    let is_listed = |module: &str| all.lines().any(|line| line == module);
    assert!(is_listed("db/collection"), "{all}");
    assert!(
        !["agency/support/requests", "db/support", "arangosh/support/api"]
            .into_iter()
            .any(is_listed),
        "{all}"
    );
    assert_eq!(agencysh(&["doc", "agency/support/requests", "--source"]).code, Some(0));
}

#[test]
fn namespaces_and_the_whole_reference_are_listed() {
    let namespace = agencysh(&["doc", "assert"]).stdout;
    assert!(
        namespace.contains("assert::equal(") && !namespace.contains("failed("),
        "{namespace}"
    );
    let all = agencysh(&["doc"]).stdout;
    for namespace in ["agency", "cluster", "fs", "http", "time", "assert"] {
        assert!(all.lines().any(|line| line == namespace), "{namespace}: {all}");
    }

    assert!(all.find("\nwait\n") < all.find("\narango\n"), "{all}");
    assert_eq!(all.matches("arangosh/").count(), 1, "{all}");
    assert_contains(&agencysh(&["doc", "arangosh"]).stdout, "\narangosh/db\n");
}

#[test]
fn similar_names_are_suggested() {
    for (name, near) in [
        ("fs::raed", "fs::read"),
        ("agency.incremnt", "agency::increment"),
        ("SYS_DOWNLAOD", "SYS_DOWNLOAD"),
        ("cyrpto", "crypto"),
    ] {
        let result = agencysh(&["doc", name]);
        assert_eq!((result.code, &*result.stdout), (Some(1), ""));
        assert_contains(&result.stderr, &format!("did you mean '{near}'?"));
    }
}

/// The global functions and values of arangosh.
const GLOBALS: &str = "
    SYS_DOWNLOAD SYS_SLEEP SYS_WAIT SYS_TIME SYS_COMMUNICATE_SLEEP_DEADLINE SYS_GET_DEADLINE_STRING
    SYS_INTERRUPT_TO_DEADLINE SYS_ADD_TO_PID_MONITORING SYS_REMOVE_FROM_PID_MONITORING FS_EXISTS
    FS_IS_FILE FS_IS_DIRECTORY FS_FILESIZE FS_MTIME FS_LIST FS_LIST_TREE FS_MAKE_DIRECTORY
    FS_MAKE_DIRECTORY_RECURSIVE FS_REMOVE FS_REMOVE_DIRECTORY FS_REMOVE_RECURSIVE_DIRECTORY FS_MOVE
    FS_COPY_FILE FS_COPY_RECURSIVE FS_LINK_FILE FS_CHMOD FS_GET_TEMP_PATH FS_GET_TEMP_FILE
    FS_MAKE_ABSOLUTE FS_ZIP_FILE FS_UNZIP_FILE FS_ADLER32 SYS_READ SYS_READ_BUFFER SYS_READ64
    SYS_READ_GZIP SYS_READ_DECRYPT SYS_WRITE SYS_APPEND SYS_READPIPE SYS_WRITEPIPE SYS_CLOSEPIPE
    HOME PATH_SEPARATOR SYS_RAND SYS_GEN_RANDOM_NUMBERS SYS_GEN_RANDOM_ALPHA_NUMBERS
    SYS_GEN_RANDOM_SALT SYS_CREATE_NONCE SYS_CHECK_AND_MARK_NONCE SYS_MD5 SYS_SHA1 SYS_SHA224
    SYS_SHA256 SYS_SHA384 SYS_SHA512 SYS_HMAC SYS_PBKDF2 SYS_PBKDF2HS1 SYS_RSAPRIVSIGN
    SYS_BASE64ENCODE SYS_BASE64DECODE V8_TO_VPACK VPACK_TO_V8 SYS_EXECUTE_EXTERNAL
    SYS_EXECUTE_EXTERNAL_AND_WAIT SYS_STATUS_EXTERNAL SYS_KILL_EXTERNAL SYS_SUSPEND_EXTERNAL
    SYS_CONTINUE_EXTERNAL SYS_GET_EXTERNAL_SPAWNED SYS_PROCESS_STATISTICS_EXTERNAL
    SYS_SET_PRIORITY_EXTERNAL SYS_PROCESS_STATISTICS SYS_GET_PID SYS_LOG SYS_LOG_LEVEL SYS_OUTPUT
    SYS_SPRINTF COLORS SYS_IS_A_TTY SYS_TERMINAL_SIZE SYS_GETLINE SYS_POLLSTDIN SYS_START_PAGER
    SYS_STOP_PAGER SYS_TEST_PORT SYS_IS_IP ENV SYS_OPTIONS ARGUMENTS SYS_EXIT SYS_EXIT_REPL VERSION
    SYS_PLATFORM ARANGODB_CLIENT_VERSION SYS_IS_V8_BUILD ARANGOSH_PATH ARANGO_QUIET STARTUP_PATH
    MODULES_PATH IS_EXECUTE_SCRIPT IS_EXECUTE_STRING IS_CHECK_SCRIPT IS_UNIT_TESTS SYS_UNIT_TESTS
    SYS_UNIT_TESTS_RESULT SYS_UNIT_FILTER_TEST ArangoError SYS_ERROR_NUMBER_TO_HTTP_CODE
    SYS_IS_ENTERPRISE SYS_IS_STOPPING SYS_DEBUG_CAN_USE_FAILAT SYS_PROCESS_CSV_FILE
    SYS_PROCESS_JSON_FILE SYS_LOAD SYS_PARSE SYS_PARSE_FILE SYS_EXECUTE IS_ALLOWED_DATABASE_NAME
    SYS_SPLIT_WORDS_ICU NORMALIZE_STRING COMPARE_STRING FISHBOWL_GET FISHBOWL_SET BYTELENGTH
    EXPORTS_SLOW_BUFFER ArangoConnection SYS_ARANGO
";

#[test]
fn every_arangosh_global_has_an_equivalent_or_a_reason() {
    let docs = CATALOGUE.built_in_reference();
    let mut wrong = Vec::new();
    for name in GLOBALS.split_whitespace() {
        let owners = arangosh_names::replacements(docs, name).len();
        match (owners, arangosh_names::find_unmapped_name(name)) {
            (1, None) | (0, Some(_)) => {}
            (0, None) => wrong.push(format!("{name} has neither an equivalent nor a reason")),
            (_, Some(_)) => wrong.push(format!("{name} has an equivalent, and is in arangosh_names.rs too")),
            (more, None) => wrong.push(format!(
                "{name} has {more} equivalents: name the main one in arangosh_names.rs"
            )),
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn an_arangosh_name_shows_the_page_of_its_equivalent() {
    let docs = CATALOGUE.built_in_reference();
    for name in GLOBALS.split_whitespace() {
        if let [owner] = find(docs, name).as_slice() {
            let by_own_name = find(docs, &owner.full_name());
            assert!(by_own_name.iter().any(|doc| std::ptr::eq(*doc, *owner)), "{name}");
        }
    }

    let page = agencysh(&["doc", "SYS_DOWNLOAD"]).stdout;
    assert!(page.starts_with("http::request(method"), "{page}");
}

#[test]
fn each_method_of_the_agency_manager_is_found_with_and_without_its_object() {
    let docs = CATALOGUE
        .built_in_reference()
        .iter()
        .chain(CATALOGUE.modules_reference());
    let docs: Vec<_> = docs.cloned().collect();
    let methods = docs.iter().filter(|doc| doc.namespace == "arangosh/agency_mgr");
    let methods = methods.filter(|doc| !doc.name.starts_with("get_") && !doc.name.starts_with("set_"));
    let methods = methods.filter(|doc| doc.name != "assigned");
    let methods: Vec<&str> = methods.map(|doc| doc.name.trim_end_matches('_')).collect();
    assert!(methods.contains(&"getAt"), "{methods:?}");

    let own: Vec<_> = docs
        .iter()
        .filter(|doc| !doc.namespace.starts_with("arangosh/"))
        .cloned()
        .collect();
    for method in methods {
        for name in [method.to_owned(), format!("agencyMgr.{method}")] {
            let is_found = !arangosh_names::replacements(&own, &name).is_empty();
            assert!(
                is_found || arangosh_names::find_unmapped_name(&name).is_some(),
                "{name}"
            );
        }
    }

    assert_pages(&[
        ("getAt", "agency::get("),
        ("uniqId", "agency::unique_id("),
        ("FS_READ", "fs::read("),
        ("JS_ArangoError", "errors::make("),
        ("correctTimeoutToExecutionDeadline", "time::deadline_remaining("),
    ]);
}

#[test]
fn the_examples_of_the_common_functions_have_their_values() {
    for name in ["array", "map", "string"] {
        let page = agencysh(&["doc", name]).stdout;
        assert!(page.lines().count() <= 24, "{page}");

        let mut lines = page.lines().take_while(|line| !line.is_empty());
        let declaration = lines.next().unwrap();
        let checks = lines.map(|line| {
            let (code, value) = line.split_at(47);
            format!("assert::equal({{ {declaration} {code} }}, {value});\n")
        });
        let result = agencysh(&["--endpoint", "none", "eval", &checks.collect::<String>()]);
        assert_eq!((result.code, &*result.stderr), (Some(0), ""));
    }
}

#[test]
fn missing_arangosh_names_show_the_reason() {
    let result = agencysh(&["doc", "ARANGO_QUIET"]);
    assert_eq!(result.code, Some(0));
    assert_contains(&result.stdout, "ARANGO_QUIET in arangosh is not provided: ");
    assert!(agencysh(&["doc", "sys_load"]).stdout.contains("import"));
}

#[test]
fn definitions_cover_every_namespace() {
    let folder = Folder::new();
    let files = folder.path().join("new/definitions");
    let result = agencysh(&["definitions", files.to_str().unwrap()]);
    assert_prints(&result, "");

    for (namespace, line) in [
        ("fs", "fn read(path: string) -> string;"),
        ("agency", "fn current() -> Agency;"),
        ("time", "fn monotonic() -> float;"),
        ("errors", "const ARANGO_CONFLICT: int;"),
    ] {
        let text = std::fs::read_to_string(files.join(format!("{namespace}.d.rhai"))).unwrap();
        assert!(text.contains(&format!("module {namespace};")), "{text}");
        assert!(text.lines().any(|written| written == line), "{line}: {text}");
        assert!(!text.contains("EngineResult<"), "{text}");
    }

    let js = std::fs::read_to_string(files.join("js.d.rhai")).unwrap();
    assert!(!js.contains("const NULL"), "a script has no name for its type");

    let taken = agencysh(&["definitions", &folder.file("taken", "")]);
    assert_exit(&taken, 1, "cannot write definitions");
}

#[test]
fn completions_contain_commands_and_options() {
    for shell in ["bash", "zsh", "fish"] {
        let result = agencysh(&["completions", shell]);
        assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
        for word in ["eval", "check", "completions", "topology", "embedded"] {
            assert!(result.stdout.contains(word), "{shell}: {word}");
        }
    }
    assert_eq!(agencysh(&["completions", "nosh"]).code, Some(2));
}

#[test]
fn functions_of_the_language_are_documented() {
    assert_pages(&[
        ("split", "string.split(delimiter: string) -> array"),
        ("sort", "array.sort() -> ()"),
        ("language::trim", "string.trim() -> ()"),
        ("replace", "string.replace("),
        ("breakpoint", "breakpoint() -> ()"),
        ("type_of", "type_of(value: any) -> string"),
    ]);
}

#[test]
fn a_word_of_its_summary_or_a_misspelt_name_leads_to_a_function() {
    assert_contains(&agencysh(&["doc", "election"]).stdout, "agents::elect_new_leader(");
    assert_contains(&agencysh(&["doc", "elect_new_leder"]).stderr, "'elect_new_leader'");
}
