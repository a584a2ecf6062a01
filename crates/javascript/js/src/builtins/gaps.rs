//! The members and parameters that arangosh has and we lack.
//!
//! Using one of these aborts the run. Any other missing member is undefined, and any other surplus argument is ignored,
//! as in arangosh. `cargo xtask upstream members` compares our modules with a checkout of ArangoDB.

/// For the modules that have been compared, the members that they lack. Capitalized names count as lacking, too.
const MEMBERS: [(&str, &[&str]); 12] = [
    ("aql/queries", &[]),
    ("analyzers", &[]),
    (
        "collection",
        &[
            "_baseurl",
            "_dbPrefix",
            "_documentcollectionurl",
            "_documenturl",
            "_edgesQuery",
            "_help",
            "_indexurl",
            "_prefixurl",
            "refresh",
        ],
    ),
    (
        "cursor",
        &[
            "_baseurl",
            "_count",
            "_database",
            "_hasNext",
            "_help",
            "_pos",
            "_printPos",
            "_total",
        ],
    ),
    (
        "db",
        &[
            "_collectionurl",
            "_dbProperties",
            "_documenturl",
            "_indexurl",
            "_queryProperties",
            "_replicatedlogurl",
            "_viewurl",
        ],
    ),
    ("fs", &["readDecrypt"]),
    (
        "internal",
        &[
            "appPath",
            "appendCurlRequest",
            "appendJsonLResponse",
            "appendJsonResponse",
            "appendPlainResponse",
            "appendRawResponse",
            "authenticationEnabled",
            "bytesReceivedDistribution",
            "bytesSentDistribution",
            "configureEndpoint",
            "connectionTimeDistribution",
            "developmentMode",
            "endpoints",
            "errorNumberToHttpCode",
            "extend",
            "flatten",
            "importCsvFile",
            "importJsonFile",
            "isAllowedDatabaseName",
            "isCaptureMode",
            "isStopping",
            "log",
            "outputBuffer",
            "parse",
            "parseFile",
            "printRecursive",
            "printShell",
            "quiet",
            "reloadAqlFunctions",
            "reloadRouting",
            "removeEndpoint",
            "requestTimeDistribution",
            "setUnitTestsResult",
            "startColorPrint",
            "startPager",
            "stdOutput",
            "stopColorPrint",
            "stopPager",
            "threadNumber",
            "trustedProxies",
            "unitTestFilter",
            "unitTests",
        ],
    ),
    (
        "loader",
        &[
            "_cache",
            "_cleanupCancelation",
            "_dbCache",
            "_extensions",
            "_findPath",
            "_load",
            "_nodeModulePaths",
            "_pathCache",
            "_resolveDbModule",
            "_resolveFilename",
            "_resolveLookupPaths",
            "globalPaths",
            "prototype",
        ],
    ),
    ("statement", &["_database", "_help"]),
    ("tasks", &[]),
    ("users", &["configData", "isAuthActive", "updateConfigData"]),
    ("wal", &[]),
];

/// The modules whose parameters have been compared, in addition to the ones in [`MEMBERS`].
const SIGNATURES: [&str; 2] = ["arango", "instance_manager"];

/// The functions of compared modules and of JavaScript that have more parameters in arangosh.
const WITH_MORE_PARAMETERS: [&str; 8] = [
    "Array.from",
    "Buffer",
    "collection.load",
    "db._getLicense",
    "internal.pathForTesting",
    "users.replace",
    "users.save",
    "users.update",
];

/// Name prefixes of the lodash functions that are known to have all of their parameters.
const COMPLETE_IN_LODASH: [&str; 6] = ["clone", "flatten", "is", "keys", "size", "values"];

/// Returns whether arangosh may have a member that our module with this path lacks.
pub fn may_have_member(module: &str, name: &str) -> bool {
    let module = module.trim_start_matches("arangosh/");
    let lacking = MEMBERS.iter().find(|(compared, _)| *compared == module);
    name.starts_with(char::is_uppercase) || lacking.is_none_or(|(_, names)| names.contains(&name))
}

/// Returns whether a function, such as `arangosh/db._drop` or `Array.from`, may have more parameters in arangosh.
pub fn may_have_more_parameters(function: &str) -> bool {
    let short = function.trim_start_matches("arangosh/");
    match short.split_once('.') {
        Some((module, _)) if function.starts_with("arangosh/") && !has_compared_parameters(module) => true,
        Some(("Buffer" | "underscore", _)) => true,
        // A function such as `cloneWith` takes a customizer besides.
        Some(("lodash", name)) if name.ends_with("With") => true,
        Some(("lodash", name)) => !COMPLETE_IN_LODASH.iter().any(|start| name.starts_with(start)),
        _ => WITH_MORE_PARAMETERS.contains(&short),
    }
}

fn has_compared_parameters(module: &str) -> bool {
    SIGNATURES.contains(&module) || MEMBERS.iter().any(|(compared, _)| *compared == module)
}
