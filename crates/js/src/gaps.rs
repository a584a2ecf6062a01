//! The members and parameters that arangosh has and we lack.
//!
//! Using one of these ends the run. Any other missing member is undefined, and any other surplus argument is ignored,
//! as in arangosh. `cargo xtask upstream members` compares our modules with a checkout of ArangoDB.

/// For the modules that have been compared, the members that they lack. Capitalized names count as lacking, too.
const MEMBERS: [(&str, &str); 12] = [
    ("aql/queries", ""),
    ("analyzers", ""),
    (
        "collection",
        "_baseurl _dbPrefix _documentcollectionurl _documenturl _edgesQuery _help _indexurl _prefixurl refresh",
    ),
    (
        "cursor",
        "_baseurl _count _database _hasNext _help _pos _printPos _total",
    ),
    (
        "db",
        "_collectionurl _dbProperties _documenturl _indexurl _queryProperties _replicatedlogurl _viewurl",
    ),
    ("fs", "readDecrypt"),
    (
        "internal",
        "appPath appendCurlRequest appendJsonLResponse appendJsonResponse appendPlainResponse appendRawResponse \
         authenticationEnabled bytesReceivedDistribution bytesSentDistribution configureEndpoint \
         connectionTimeDistribution developmentMode endpoints errorNumberToHttpCode extend flatten importCsvFile \
         importJsonFile isAllowedDatabaseName isCaptureMode isStopping log outputBuffer parse parseFile printRecursive \
         printShell quiet reloadAqlFunctions reloadRouting removeEndpoint requestTimeDistribution setUnitTestsResult \
         startColorPrint startPager stdOutput stopColorPrint stopPager threadNumber trustedProxies unitTestFilter \
         unitTests",
    ),
    (
        "loader",
        "_cache _cleanupCancelation _dbCache _extensions _findPath _load _nodeModulePaths _pathCache _resolveDbModule \
         _resolveFilename _resolveLookupPaths globalPaths prototype",
    ),
    ("statement", "_database _help"),
    ("tasks", ""),
    ("users", "configData isAuthActive updateConfigData"),
    ("wal", ""),
];

/// The modules besides those of [`MEMBERS`] whose parameters have been compared.
const SIGNATURES: [&str; 2] = ["arango", "instance_manager"];

/// The functions of compared modules and of JavaScript that have more parameters in arangosh. A name that ends in a dot
/// stands for all below it.
const PARAMETERS: &str = "Array.from Buffer Buffer. lodash. underscore. collection.load db._getLicense \
    internal.pathForTesting users.replace users.save users.update";

/// The functions of lodash that are known to have all of their parameters.
const COMPLETE_IN_LODASH: [&str; 6] = ["clone", "flatten", "is", "keys", "size", "values"];

/// Returns whether arangosh may have a member that our module with this path lacks.
pub fn may_have_member(module: &str, name: &str) -> bool {
    let module = module.trim_start_matches("arangosh/");
    let lacking = MEMBERS.iter().find(|(compared, _)| *compared == module);
    name.starts_with(char::is_uppercase)
        || lacking.is_none_or(|(_, names)| names.split_whitespace().any(|lacking| lacking == name))
}

/// Returns whether a function, such as `arangosh/db._drop` or `Array.from`, may have more parameters in arangosh.
pub fn may_have_more_parameters(function: &str) -> bool {
    if let Some((module, _)) = function.strip_prefix("arangosh/").and_then(|path| path.split_once('.'))
        && !SIGNATURES.contains(&module)
        && MEMBERS.iter().all(|(compared, _)| *compared != module)
    {
        return true;
    }

    let function = function.trim_start_matches("arangosh/");
    let of_lodash = function.strip_prefix("lodash.").filter(|name| !name.ends_with("With"));
    let is_complete = of_lodash.is_some_and(|name| COMPLETE_IN_LODASH.iter().any(|start| name.starts_with(start)));

    let mut listed = PARAMETERS.split_whitespace();
    !is_complete && listed.any(|name| function == name || name.ends_with('.') && function.starts_with(name))
}
