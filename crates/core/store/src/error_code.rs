//! The number, name and standard message of each of ArangoDB's errors.

/// Defines [`ErrorCode`] from rows of `Variant = number, "NAME", "standard message";`.
macro_rules! error_codes {
    ($($variant:ident = $number:literal, $name:literal, $message:literal;)*) => {
        /// An ArangoDB error.
        ///
        /// A number from a response or a script stays an integer, because it may be one that this table lacks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum ErrorCode {
            $(
                #[doc = concat!("`ERROR_", $name, "`.")]
                $variant = $number,
            )*
        }

        impl ErrorCode {
            /// All errors, sorted by number.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// The name without `ERROR_`, such as `ARANGO_CONFLICT`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The standard message.
            pub const fn message(self) -> &'static str {
                match self {
                    $(Self::$variant => $message,)*
                }
            }
        }
    };
}

impl ErrorCode {
    /// The number, `errorNum` in responses.
    pub const fn number(self) -> u32 {
        self as u32
    }

    /// Finds an error by its number.
    pub fn from_number(number: i64) -> Option<Self> {
        let position = Self::ALL.binary_search_by_key(&number, |&code| code.into()).ok()?;
        Some(Self::ALL[position])
    }

    /// Finds an error by its name, with or without `ERROR_`.
    pub fn from_name(name: &str) -> Option<Self> {
        let name = name.strip_prefix("ERROR_").unwrap_or(name);
        Self::ALL.iter().copied().find(|code| code.name() == name)
    }
}

impl From<ErrorCode> for i64 {
    fn from(code: ErrorCode) -> Self {
        code.number().into()
    }
}

error_codes! {
    NoError = 0, "NO_ERROR", "no error";
    Failed = 1, "FAILED", "failed";
    SysError = 2, "SYS_ERROR", "system error";
    OutOfMemory = 3, "OUT_OF_MEMORY", "out of memory";
    Internal = 4, "INTERNAL", "internal error";
    IllegalNumber = 5, "ILLEGAL_NUMBER", "illegal number";
    NumericOverflow = 6, "NUMERIC_OVERFLOW", "numeric overflow";
    IllegalOption = 7, "ILLEGAL_OPTION", "illegal option";
    DeadPid = 8, "DEAD_PID", "dead process identifier";
    NotImplemented = 9, "NOT_IMPLEMENTED", "not implemented";
    BadParameter = 10, "BAD_PARAMETER", "bad parameter";
    Forbidden = 11, "FORBIDDEN", "forbidden";
    CorruptedCsv = 13, "CORRUPTED_CSV", "csv is corrupt";
    FileNotFound = 14, "FILE_NOT_FOUND", "file not found";
    CannotWriteFile = 15, "CANNOT_WRITE_FILE", "cannot write file";
    CannotOverwriteFile = 16, "CANNOT_OVERWRITE_FILE", "cannot overwrite file";
    TypeError = 17, "TYPE_ERROR", "type error";
    LockTimeout = 18, "LOCK_TIMEOUT", "lock timeout";
    CannotCreateDirectory = 19, "CANNOT_CREATE_DIRECTORY", "cannot create directory";
    CannotCreateTempFile = 20, "CANNOT_CREATE_TEMP_FILE", "cannot create temporary file";
    RequestCanceled = 21, "REQUEST_CANCELED", "canceled request";
    Debug = 22, "DEBUG", "intentional debug error";
    IpAddressInvalid = 25, "IP_ADDRESS_INVALID", "IP address is invalid";
    FileExists = 27, "FILE_EXISTS", "file exists";
    Locked = 28, "LOCKED", "locked";
    Deadlock = 29, "DEADLOCK", "deadlock detected";
    ShuttingDown = 30, "SHUTTING_DOWN", "shutdown in progress";
    OnlyEnterprise = 31, "ONLY_ENTERPRISE", "only enterprise version";
    ResourceLimit = 32, "RESOURCE_LIMIT", "resource limit exceeded";
    ArangoIcuError = 33, "ARANGO_ICU_ERROR", "icu error: %s";
    CannotReadFile = 34, "CANNOT_READ_FILE", "cannot read file";
    IncompatibleVersion = 35, "INCOMPATIBLE_VERSION", "incompatible server version";
    Disabled = 36, "DISABLED", "disabled";
    MalformedJson = 37, "MALFORMED_JSON", "malformed json";
    StartingUp = 38, "STARTING_UP", "startup ongoing";
    Deserialize = 39, "DESERIALIZE", "error during deserialization";
    EndOfFile = 40, "END_OF_FILE", "reached end of file";
    HttpBadParameter = 400, "HTTP_BAD_PARAMETER", "bad parameter";
    HttpUnauthorized = 401, "HTTP_UNAUTHORIZED", "unauthorized";
    HttpForbidden = 403, "HTTP_FORBIDDEN", "forbidden";
    HttpNotFound = 404, "HTTP_NOT_FOUND", "not found";
    HttpMethodNotAllowed = 405, "HTTP_METHOD_NOT_ALLOWED", "method not supported";
    HttpNotAcceptable = 406, "HTTP_NOT_ACCEPTABLE", "request not acceptable";
    HttpRequestTimeout = 408, "HTTP_REQUEST_TIMEOUT", "request timeout";
    HttpConflict = 409, "HTTP_CONFLICT", "conflict";
    HttpGone = 410, "HTTP_GONE", "content permanently deleted";
    HttpPreconditionFailed = 412, "HTTP_PRECONDITION_FAILED", "precondition failed";
    HttpEnhanceYourCalm = 420, "HTTP_ENHANCE_YOUR_CALM", "enhance your calm";
    HttpServerError = 500, "HTTP_SERVER_ERROR", "internal server error";
    HttpNotImplemented = 501, "HTTP_NOT_IMPLEMENTED", "not implemented";
    HttpServiceUnavailable = 503, "HTTP_SERVICE_UNAVAILABLE", "service unavailable";
    HttpGatewayTimeout = 504, "HTTP_GATEWAY_TIMEOUT", "gateway timeout";
    HttpCorruptedJson = 600, "HTTP_CORRUPTED_JSON", "invalid JSON object";
    HttpSuperfluousSuffices = 601, "HTTP_SUPERFLUOUS_SUFFICES", "superfluous URL suffices";
    ArangoIllegalState = 1000, "ARANGO_ILLEGAL_STATE", "illegal state";
    ArangoReadOnly = 1004, "ARANGO_READ_ONLY", "read only";
    ArangoDuplicateIdentifier = 1005, "ARANGO_DUPLICATE_IDENTIFIER", "duplicate identifier";
    ArangoCorruptedDatafile = 1100, "ARANGO_CORRUPTED_DATAFILE", "corrupted datafile";
    ArangoIllegalParameterFile = 1101, "ARANGO_ILLEGAL_PARAMETER_FILE", "illegal or unreadable parameter file";
    ArangoCorruptedCollection = 1102, "ARANGO_CORRUPTED_COLLECTION", "corrupted collection";
    ArangoFilesystemFull = 1104, "ARANGO_FILESYSTEM_FULL", "filesystem full";
    ArangoDatadirLocked = 1107, "ARANGO_DATADIR_LOCKED", "database directory is locked";
    ArangoConflict = 1200, "ARANGO_CONFLICT", "conflict";
    ArangoDocumentNotFound = 1202, "ARANGO_DOCUMENT_NOT_FOUND", "document not found";
    ArangoDataSourceNotFound = 1203, "ARANGO_DATA_SOURCE_NOT_FOUND", "collection or view not found";
    ArangoCollectionParameterMissing = 1204, "ARANGO_COLLECTION_PARAMETER_MISSING", "parameter 'collection' not found";
    ArangoDocumentHandleBad = 1205, "ARANGO_DOCUMENT_HANDLE_BAD", "illegal document identifier";
    ArangoDuplicateName = 1207, "ARANGO_DUPLICATE_NAME", "duplicate name";
    ArangoIllegalName = 1208, "ARANGO_ILLEGAL_NAME", "illegal name";
    ArangoNoIndex = 1209, "ARANGO_NO_INDEX", "no suitable index known";
    ArangoUniqueConstraintViolated = 1210, "ARANGO_UNIQUE_CONSTRAINT_VIOLATED", "unique constraint violated";
    ArangoIndexNotFound = 1212, "ARANGO_INDEX_NOT_FOUND", "index not found";
    ArangoCrossCollectionRequest = 1213, "ARANGO_CROSS_COLLECTION_REQUEST", "cross collection request not allowed";
    ArangoIndexHandleBad = 1214, "ARANGO_INDEX_HANDLE_BAD", "illegal index identifier";
    ArangoDocumentTooLarge = 1216, "ARANGO_DOCUMENT_TOO_LARGE", "document too large";
    ArangoCollectionTypeInvalid = 1218, "ARANGO_COLLECTION_TYPE_INVALID", "collection type invalid";
    ArangoAttributeParserFailed = 1220, "ARANGO_ATTRIBUTE_PARSER_FAILED", "parsing attribute name definition failed";
    ArangoDocumentKeyBad = 1221, "ARANGO_DOCUMENT_KEY_BAD", "illegal document key";
    ArangoDocumentKeyUnexpected = 1222, "ARANGO_DOCUMENT_KEY_UNEXPECTED", "unexpected document key";
    ArangoDatadirNotWritable = 1224, "ARANGO_DATADIR_NOT_WRITABLE", "server database directory not writable";
    ArangoOutOfKeys = 1225, "ARANGO_OUT_OF_KEYS", "out of keys";
    ArangoDocumentKeyMissing = 1226, "ARANGO_DOCUMENT_KEY_MISSING", "missing document key";
    ArangoDocumentTypeInvalid = 1227, "ARANGO_DOCUMENT_TYPE_INVALID", "invalid document type";
    ArangoDatabaseNotFound = 1228, "ARANGO_DATABASE_NOT_FOUND", "database not found";
    ArangoDatabaseNameInvalid = 1229, "ARANGO_DATABASE_NAME_INVALID", "database name invalid";
    ArangoUseSystemDatabase = 1230, "ARANGO_USE_SYSTEM_DATABASE", "operation only allowed in system database";
    ArangoInvalidKeyGenerator = 1232, "ARANGO_INVALID_KEY_GENERATOR", "invalid key generator";
    ArangoInvalidEdgeAttribute = 1233, "ARANGO_INVALID_EDGE_ATTRIBUTE",
        "expecting both `_from` and `_to` attributes to be defined in the edge document and have the format \
        `<collectionName>/<vertexKey>`";
    ArangoIndexCreationFailed = 1235, "ARANGO_INDEX_CREATION_FAILED", "index creation failed";
    ArangoCollectionTypeMismatch = 1237, "ARANGO_COLLECTION_TYPE_MISMATCH", "collection type mismatch";
    ArangoCollectionNotLoaded = 1238, "ARANGO_COLLECTION_NOT_LOADED", "collection not loaded";
    ArangoDocumentRevBad = 1239, "ARANGO_DOCUMENT_REV_BAD", "illegal document revision";
    ArangoIncompleteRead = 1240, "ARANGO_INCOMPLETE_READ", "incomplete read";
    ArangoOldRocksdbFormat = 1241, "ARANGO_OLD_ROCKSDB_FORMAT", "not supported by old legacy data format";
    ArangoIndexHasLegacySortedKeys = 1242, "ARANGO_INDEX_HAS_LEGACY_SORTED_KEYS",
        "an index with legacy sorted keys has been found";
    ArangoEmptyDatadir = 1301, "ARANGO_EMPTY_DATADIR", "server database directory is empty";
    ArangoTryAgain = 1302, "ARANGO_TRY_AGAIN", "operation should be tried again";
    ArangoBusy = 1303, "ARANGO_BUSY", "engine is busy";
    ArangoMergeInProgress = 1304, "ARANGO_MERGE_IN_PROGRESS", "merge in progress";
    ArangoIoError = 1305, "ARANGO_IO_ERROR", "storage engine I/O error";
    ReplicationNoResponse = 1400, "REPLICATION_NO_RESPONSE", "no response";
    ReplicationInvalidResponse = 1401, "REPLICATION_INVALID_RESPONSE", "invalid response";
    ReplicationLeaderError = 1402, "REPLICATION_LEADER_ERROR", "leader error";
    ReplicationLeaderIncompatible = 1403, "REPLICATION_LEADER_INCOMPATIBLE", "leader incompatible";
    ReplicationLeaderChange = 1404, "REPLICATION_LEADER_CHANGE", "leader change";
    ReplicationLoop = 1405, "REPLICATION_LOOP", "loop detected";
    ReplicationUnexpectedMarker = 1406, "REPLICATION_UNEXPECTED_MARKER", "unexpected marker";
    ReplicationInvalidApplierState = 1407, "REPLICATION_INVALID_APPLIER_STATE", "invalid applier state";
    ReplicationUnexpectedTransaction = 1408, "REPLICATION_UNEXPECTED_TRANSACTION", "invalid transaction";
    ReplicationShardSyncAttemptTimeoutExceeded = 1409, "REPLICATION_SHARD_SYNC_ATTEMPT_TIMEOUT_EXCEEDED",
        "shard synchronization attempt timeout exceeded";
    ReplicationInvalidApplierConfiguration = 1410, "REPLICATION_INVALID_APPLIER_CONFIGURATION",
        "invalid replication applier configuration";
    ReplicationRunning = 1411, "REPLICATION_RUNNING", "cannot perform operation while applier is running";
    ReplicationApplierStopped = 1412, "REPLICATION_APPLIER_STOPPED", "replication stopped";
    ReplicationNoStartTick = 1413, "REPLICATION_NO_START_TICK", "no start tick";
    ReplicationStartTickNotPresent = 1414, "REPLICATION_START_TICK_NOT_PRESENT", "start tick not present";
    ReplicationWrongChecksum = 1416, "REPLICATION_WRONG_CHECKSUM", "wrong checksum";
    ReplicationShardNonempty = 1417, "REPLICATION_SHARD_NONEMPTY", "shard not empty";
    ReplicationReplicatedLogNotFound = 1418, "REPLICATION_REPLICATED_LOG_NOT_FOUND", "replicated log {} not found";
    ReplicationReplicatedLogNotTheLeader = 1419, "REPLICATION_REPLICATED_LOG_NOT_THE_LEADER", "not the log leader";
    ReplicationReplicatedLogNotAFollower = 1420, "REPLICATION_REPLICATED_LOG_NOT_A_FOLLOWER", "not a log follower";
    ReplicationReplicatedLogAppendEntriesRejected = 1421, "REPLICATION_REPLICATED_LOG_APPEND_ENTRIES_REJECTED",
        "follower rejected append entries request";
    ReplicationReplicatedLogLeaderResigned = 1422, "REPLICATION_REPLICATED_LOG_LEADER_RESIGNED",
        "a resigned leader instance rejected a request";
    ReplicationReplicatedLogFollowerResigned = 1423, "REPLICATION_REPLICATED_LOG_FOLLOWER_RESIGNED",
        "a resigned follower instance rejected a request";
    ReplicationReplicatedLogParticipantGone = 1424, "REPLICATION_REPLICATED_LOG_PARTICIPANT_GONE",
        "the replicated log of the participant is gone";
    ReplicationReplicatedLogInvalidTerm = 1425, "REPLICATION_REPLICATED_LOG_INVALID_TERM", "an invalid term was given";
    ReplicationReplicatedLogUnconfigured = 1426, "REPLICATION_REPLICATED_LOG_UNCONFIGURED",
        "log participant unconfigured";
    ReplicationReplicatedStateNotFound = 1427, "REPLICATION_REPLICATED_STATE_NOT_FOUND",
        "replicated state {id:} of type {type:} not found";
    ReplicationReplicatedStateNotAvailable = 1428, "REPLICATION_REPLICATED_STATE_NOT_AVAILABLE",
        "replicated state {id:} of type {type:} is unavailable";
    ReplicationWriteConcernNotFulfilled = 1429, "REPLICATION_WRITE_CONCERN_NOT_FULFILLED",
        "not enough replicas for the configured write-concern are present";
    ReplicationReplicatedLogSubsequentFault = 1430, "REPLICATION_REPLICATED_LOG_SUBSEQUENT_FAULT",
        "operation aborted because a previous operation failed";
    ReplicationReplicatedStateImplementationNotFound = 1431, "REPLICATION_REPLICATED_STATE_IMPLEMENTATION_NOT_FOUND",
        "replicated state type {type:} is unavailable";
    ReplicationReplicatedWalError = 1432, "REPLICATION_REPLICATED_WAL_ERROR", "error in the replicated WAL subsystem";
    ReplicationReplicatedWalInvalidFile = 1433, "REPLICATION_REPLICATED_WAL_INVALID_FILE",
        "replicated WAL {file:} has an invalid or missing file header";
    ReplicationReplicatedWalCorrupt = 1434, "REPLICATION_REPLICATED_WAL_CORRUPT", "replicated WAL {file:} is corrupt";
    ClusterNotFollower = 1446, "CLUSTER_NOT_FOLLOWER", "not a follower";
    ClusterFollowerTransactionCommitPerformed = 1447, "CLUSTER_FOLLOWER_TRANSACTION_COMMIT_PERFORMED",
        "follower transaction intermediate commit already performed";
    ClusterCreateCollectionPreconditionFailed = 1448, "CLUSTER_CREATE_COLLECTION_PRECONDITION_FAILED",
        "creating collection failed due to precondition";
    ClusterServerUnknown = 1449, "CLUSTER_SERVER_UNKNOWN", "got a request from an unknown server";
    ClusterTooManyShards = 1450, "CLUSTER_TOO_MANY_SHARDS", "too many shards";
    ClusterCouldNotCreateCollectionInPlan = 1454, "CLUSTER_COULD_NOT_CREATE_COLLECTION_IN_PLAN",
        "could not create collection in plan";
    ClusterCouldNotCreateCollection = 1456, "CLUSTER_COULD_NOT_CREATE_COLLECTION", "could not create collection";
    ClusterTimeout = 1457, "CLUSTER_TIMEOUT", "timeout in cluster operation";
    ClusterCouldNotRemoveCollectionInPlan = 1458, "CLUSTER_COULD_NOT_REMOVE_COLLECTION_IN_PLAN",
        "could not remove collection from plan";
    ClusterCouldNotCreateDatabaseInPlan = 1460, "CLUSTER_COULD_NOT_CREATE_DATABASE_IN_PLAN",
        "could not create database in plan";
    ClusterCouldNotCreateDatabase = 1461, "CLUSTER_COULD_NOT_CREATE_DATABASE", "could not create database";
    ClusterCouldNotRemoveDatabaseInPlan = 1462, "CLUSTER_COULD_NOT_REMOVE_DATABASE_IN_PLAN",
        "could not remove database from plan";
    ClusterCouldNotRemoveDatabaseInCurrent = 1463, "CLUSTER_COULD_NOT_REMOVE_DATABASE_IN_CURRENT",
        "could not remove database from current";
    ClusterShardGone = 1464, "CLUSTER_SHARD_GONE", "no responsible shard found";
    ClusterConnectionLost = 1465, "CLUSTER_CONNECTION_LOST", "cluster internal HTTP connection broken";
    ClusterMustNotSpecifyKey = 1466, "CLUSTER_MUST_NOT_SPECIFY_KEY", "must not specify _key for this collection";
    ClusterGotContradictingAnswers = 1467, "CLUSTER_GOT_CONTRADICTING_ANSWERS",
        "got contradicting answers from different shards";
    ClusterNotAllShardingAttributesGiven = 1468, "CLUSTER_NOT_ALL_SHARDING_ATTRIBUTES_GIVEN",
        "not all sharding attributes given";
    ClusterMustNotChangeShardingAttributes = 1469, "CLUSTER_MUST_NOT_CHANGE_SHARDING_ATTRIBUTES",
        "must not change the value of a shard key attribute";
    ClusterUnsupported = 1470, "CLUSTER_UNSUPPORTED", "unsupported operation or parameter for clusters";
    ClusterOnlyOnCoordinator = 1471, "CLUSTER_ONLY_ON_COORDINATOR",
        "this operation is only valid on a coordinator in a cluster";
    ClusterReadingPlanAgency = 1472, "CLUSTER_READING_PLAN_AGENCY", "error reading Plan in agency";
    ClusterAqlCommunication = 1474, "CLUSTER_AQL_COMMUNICATION", "error in cluster internal communication for AQL";
    ClusterOnlyOnDbserver = 1477, "CLUSTER_ONLY_ON_DBSERVER", "this operation is only valid on a DBserver in a cluster";
    ClusterBackendUnavailable = 1478, "CLUSTER_BACKEND_UNAVAILABLE",
        "A cluster backend which was required for the operation could not be reached";
    ClusterAqlCollectionOutOfSync = 1481, "CLUSTER_AQL_COLLECTION_OUT_OF_SYNC", "collection/view is out of sync";
    ClusterCouldNotCreateIndexInPlan = 1482, "CLUSTER_COULD_NOT_CREATE_INDEX_IN_PLAN", "could not create index in plan";
    ClusterCouldNotDropIndexInPlan = 1483, "CLUSTER_COULD_NOT_DROP_INDEX_IN_PLAN", "could not drop index in plan";
    ClusterChainOfDistributeshardslike = 1484, "CLUSTER_CHAIN_OF_DISTRIBUTESHARDSLIKE",
        "chain of distributeShardsLike references";
    ClusterMustNotDropCollOtherDistributeshardslike = 1485, "CLUSTER_MUST_NOT_DROP_COLL_OTHER_DISTRIBUTESHARDSLIKE",
        "must not drop collection while another has a distributeShardsLike attribute pointing to it";
    ClusterUnknownDistributeshardslike = 1486, "CLUSTER_UNKNOWN_DISTRIBUTESHARDSLIKE",
        "must not have a distributeShardsLike attribute pointing to an unknown collection";
    ClusterInsufficientDbservers = 1487, "CLUSTER_INSUFFICIENT_DBSERVERS",
        "the number of current DB-Servers is lower than the requested replicationFactor/writeConcern";
    ClusterCouldNotDropFollower = 1488, "CLUSTER_COULD_NOT_DROP_FOLLOWER", "a follower could not be dropped in agency";
    ClusterShardLeaderRefusesReplication = 1489, "CLUSTER_SHARD_LEADER_REFUSES_REPLICATION",
        "a shard leader refuses to perform a replication operation";
    ClusterShardFollowerRefusesOperation = 1490, "CLUSTER_SHARD_FOLLOWER_REFUSES_OPERATION",
        "a shard follower refuses to perform an operation";
    ClusterShardLeaderResigned = 1491, "CLUSTER_SHARD_LEADER_RESIGNED",
        "a (former) shard leader refuses to perform an operation, because it has resigned in the meantime";
    ClusterAgencyCommunicationFailed = 1492, "CLUSTER_AGENCY_COMMUNICATION_FAILED", "some agency operation failed";
    ClusterLeadershipChallengeOngoing = 1495, "CLUSTER_LEADERSHIP_CHALLENGE_ONGOING", "leadership challenge is ongoing";
    ClusterNotLeader = 1496, "CLUSTER_NOT_LEADER", "not a leader";
    ClusterCouldNotCreateViewInPlan = 1497, "CLUSTER_COULD_NOT_CREATE_VIEW_IN_PLAN", "could not create view in plan";
    ClusterViewIdExists = 1498, "CLUSTER_VIEW_ID_EXISTS", "view ID already exists";
    ClusterCouldNotDropCollection = 1499, "CLUSTER_COULD_NOT_DROP_COLLECTION", "could not drop collection in plan";
    QueryKilled = 1500, "QUERY_KILLED", "query killed";
    QueryParse = 1501, "QUERY_PARSE", "%s";
    QueryEmpty = 1502, "QUERY_EMPTY", "query is empty";
    QueryScript = 1503, "QUERY_SCRIPT", "runtime error '%s'";
    QueryNumberOutOfRange = 1504, "QUERY_NUMBER_OUT_OF_RANGE", "number out of range";
    QueryInvalidGeoValue = 1505, "QUERY_INVALID_GEO_VALUE", "invalid geo coordinate value";
    QueryVariableNameInvalid = 1510, "QUERY_VARIABLE_NAME_INVALID", "variable name '%s' has an invalid format";
    QueryVariableRedeclared = 1511, "QUERY_VARIABLE_REDECLARED", "variable '%s' is assigned multiple times";
    QueryVariableNameUnknown = 1512, "QUERY_VARIABLE_NAME_UNKNOWN", "unknown variable '%s'";
    QueryCollectionLockFailed = 1521, "QUERY_COLLECTION_LOCK_FAILED", "unable to read-lock collection %s";
    QueryTooManyCollections = 1522, "QUERY_TOO_MANY_COLLECTIONS", "too many collections/shards";
    QueryTooMuchNesting = 1524, "QUERY_TOO_MUCH_NESTING", "too much nesting or too many objects";
    QueryInvalidOptionsAttribute = 1539, "QUERY_INVALID_OPTIONS_ATTRIBUTE", "unknown/invalid OPTIONS attribute used";
    QueryFunctionNameUnknown = 1540, "QUERY_FUNCTION_NAME_UNKNOWN", "usage of unknown function '%s()'";
    QueryFunctionArgumentNumberMismatch = 1541, "QUERY_FUNCTION_ARGUMENT_NUMBER_MISMATCH",
        "invalid number of arguments for function '%s()', expected number of arguments: minimum: %d, maximum: %d";
    QueryFunctionArgumentTypeMismatch = 1542, "QUERY_FUNCTION_ARGUMENT_TYPE_MISMATCH",
        "invalid argument type in call to function '%s()'";
    QueryInvalidRegex = 1543, "QUERY_INVALID_REGEX", "invalid regex value";
    QueryBindParametersInvalid = 1550, "QUERY_BIND_PARAMETERS_INVALID", "invalid structure of bind parameters";
    QueryBindParameterMissing = 1551, "QUERY_BIND_PARAMETER_MISSING",
        "no value specified for declared bind parameter '%s'";
    QueryBindParameterUndeclared = 1552, "QUERY_BIND_PARAMETER_UNDECLARED",
        "bind parameter '%s' was not declared in the query";
    QueryBindParameterType = 1553, "QUERY_BIND_PARAMETER_TYPE", "bind parameter '%s' has an invalid value or type";
    QueryVectorSearchNotApplied = 1554, "QUERY_VECTOR_SEARCH_NOT_APPLIED", "failed vector search";
    QueryInvalidArithmeticValue = 1561, "QUERY_INVALID_ARITHMETIC_VALUE", "invalid arithmetic value";
    QueryDivisionByZero = 1562, "QUERY_DIVISION_BY_ZERO", "division by zero";
    QueryArrayExpected = 1563, "QUERY_ARRAY_EXPECTED", "array expected";
    QueryCollectionUsedInExpression = 1568, "QUERY_COLLECTION_USED_IN_EXPRESSION",
        "collection '%s' used as expression operand";
    QueryFailCalled = 1569, "QUERY_FAIL_CALLED", "FAIL(%s) called";
    QueryGeoIndexMissing = 1570, "QUERY_GEO_INDEX_MISSING", "no suitable geo index found for geo restriction on '%s'";
    QueryFulltextIndexMissing = 1571, "QUERY_FULLTEXT_INDEX_MISSING",
        "no suitable fulltext index found for fulltext query on '%s'";
    QueryInvalidDateValue = 1572, "QUERY_INVALID_DATE_VALUE", "invalid date value";
    QueryMultiModify = 1573, "QUERY_MULTI_MODIFY", "multi-modify query";
    QueryInvalidAggregateExpression = 1574, "QUERY_INVALID_AGGREGATE_EXPRESSION", "invalid aggregate expression";
    QueryCompileTimeOptions = 1575, "QUERY_COMPILE_TIME_OPTIONS",
        "query options must be readable at query compile time";
    QueryDnfComplexity = 1576, "QUERY_DNF_COMPLEXITY", "FILTER/PRUNE condition complexity is too high";
    QueryForcedIndexHintUnusable = 1577, "QUERY_FORCED_INDEX_HINT_UNUSABLE", "could not use forced index hint";
    QueryDisallowedDynamicCall = 1578, "QUERY_DISALLOWED_DYNAMIC_CALL", "disallowed dynamic call to '%s'";
    QueryAccessAfterModification = 1579, "QUERY_ACCESS_AFTER_MODIFICATION", "access after data-modification by %s";
    QueryFunctionInvalidName = 1580, "QUERY_FUNCTION_INVALID_NAME", "invalid user function name";
    QueryFunctionInvalidCode = 1581, "QUERY_FUNCTION_INVALID_CODE", "invalid user function code";
    QueryFunctionNotFound = 1582, "QUERY_FUNCTION_NOT_FOUND", "user function '%s()' not found";
    QueryFunctionRuntimeError = 1583, "QUERY_FUNCTION_RUNTIME_ERROR", "user function runtime error: %s";
    QueryNotEligibleForPlanCaching = 1584, "QUERY_NOT_ELIGIBLE_FOR_PLAN_CACHING",
        "query is not eligible for plan caching";
    QueryBadJsonPlan = 1590, "QUERY_BAD_JSON_PLAN", "bad execution plan JSON";
    QueryNotFound = 1591, "QUERY_NOT_FOUND", "query ID not found";
    QueryUserAssert = 1593, "QUERY_USER_ASSERT", "%s";
    QueryUserWarn = 1594, "QUERY_USER_WARN", "%s";
    QueryWindowAfterModification = 1595, "QUERY_WINDOW_AFTER_MODIFICATION", "window operation after data-modification";
    CursorNotFound = 1600, "CURSOR_NOT_FOUND", "cursor not found";
    CursorBusy = 1601, "CURSOR_BUSY", "cursor is busy";
    ValidationFailed = 1620, "VALIDATION_FAILED", "schema validation failed";
    ValidationBadParameter = 1621, "VALIDATION_BAD_PARAMETER", "invalid schema validation parameter";
    TransactionInternal = 1650, "TRANSACTION_INTERNAL", "internal transaction error";
    TransactionNested = 1651, "TRANSACTION_NESTED", "nested transactions detected";
    TransactionUnregisteredCollection = 1652, "TRANSACTION_UNREGISTERED_COLLECTION",
        "unregistered collection used in transaction";
    TransactionDisallowedOperation = 1653, "TRANSACTION_DISALLOWED_OPERATION",
        "disallowed operation inside transaction";
    TransactionAborted = 1654, "TRANSACTION_ABORTED", "transaction aborted";
    TransactionNotFound = 1655, "TRANSACTION_NOT_FOUND", "transaction not found";
    UserInvalidName = 1700, "USER_INVALID_NAME", "invalid user name";
    UserDuplicate = 1702, "USER_DUPLICATE", "duplicate user";
    UserNotFound = 1703, "USER_NOT_FOUND", "user not found";
    UserExternal = 1705, "USER_EXTERNAL", "user is external";
    ServiceDownloadFailed = 1752, "SERVICE_DOWNLOAD_FAILED", "service download failed";
    ServiceUploadFailed = 1753, "SERVICE_UPLOAD_FAILED", "service upload failed";
    TaskInvalidId = 1850, "TASK_INVALID_ID", "invalid task id";
    TaskDuplicateId = 1851, "TASK_DUPLICATE_ID", "duplicate task id";
    TaskNotFound = 1852, "TASK_NOT_FOUND", "task not found";
    GraphInvalidGraph = 1901, "GRAPH_INVALID_GRAPH", "invalid graph";
    GraphInvalidEdge = 1906, "GRAPH_INVALID_EDGE", "invalid edge";
    GraphInvalidFilterResult = 1910, "GRAPH_INVALID_FILTER_RESULT", "invalid filter result";
    GraphCollectionMultiUse = 1920, "GRAPH_COLLECTION_MULTI_USE", "multi use of edge collection in edge def";
    GraphCollectionUseInMultiGraphs = 1921, "GRAPH_COLLECTION_USE_IN_MULTI_GRAPHS",
        "edge collection already used in edge def";
    GraphCreateMissingName = 1922, "GRAPH_CREATE_MISSING_NAME", "missing graph name";
    GraphCreateMalformedEdgeDefinition = 1923, "GRAPH_CREATE_MALFORMED_EDGE_DEFINITION", "malformed edge definition";
    GraphNotFound = 1924, "GRAPH_NOT_FOUND", "graph '%s' not found";
    GraphDuplicate = 1925, "GRAPH_DUPLICATE", "graph already exists";
    GraphVertexColDoesNotExist = 1926, "GRAPH_VERTEX_COL_DOES_NOT_EXIST",
        "vertex collection does not exist or is not part of the graph";
    GraphWrongCollectionTypeVertex = 1927, "GRAPH_WRONG_COLLECTION_TYPE_VERTEX", "collection not a vertex collection";
    GraphNotInOrphanCollection = 1928, "GRAPH_NOT_IN_ORPHAN_COLLECTION",
        "collection is not in list of orphan collections";
    GraphCollectionUsedInEdgeDef = 1929, "GRAPH_COLLECTION_USED_IN_EDGE_DEF", "collection already used in edge def";
    GraphEdgeCollectionNotUsed = 1930, "GRAPH_EDGE_COLLECTION_NOT_USED", "edge collection not used in graph";
    GraphNoGraphCollection = 1932, "GRAPH_NO_GRAPH_COLLECTION", "collection _graphs does not exist";
    GraphInvalidNumberOfArguments = 1935, "GRAPH_INVALID_NUMBER_OF_ARGUMENTS", "Invalid number of arguments. Expected:";
    GraphInvalidParameter = 1936, "GRAPH_INVALID_PARAMETER", "Invalid parameter type.";
    GraphCollectionUsedInOrphans = 1938, "GRAPH_COLLECTION_USED_IN_ORPHANS", "collection used in orphans";
    GraphEdgeColDoesNotExist = 1939, "GRAPH_EDGE_COL_DOES_NOT_EXIST",
        "edge collection does not exist or is not part of the graph";
    GraphEmpty = 1940, "GRAPH_EMPTY", "empty graph";
    GraphInternalDataCorrupt = 1941, "GRAPH_INTERNAL_DATA_CORRUPT", "internal graph data corrupt";
    GraphMustNotDropCollection = 1942, "GRAPH_MUST_NOT_DROP_COLLECTION", "must not drop collection while part of graph";
    GraphCreateMalformedOrphanList = 1943, "GRAPH_CREATE_MALFORMED_ORPHAN_LIST", "malformed orphan list";
    GraphEdgeDefinitionIsDocument = 1944, "GRAPH_EDGE_DEFINITION_IS_DOCUMENT",
        "edge definition collection is a document collection";
    GraphCollectionIsInitial = 1945, "GRAPH_COLLECTION_IS_INITIAL",
        "initial collection is not allowed to be removed manually";
    GraphNoInitialCollection = 1946, "GRAPH_NO_INITIAL_COLLECTION", "no valid initial collection found";
    GraphReferencedVertexCollectionNotPartOfTheGraph = 1947, "GRAPH_REFERENCED_VERTEX_COLLECTION_NOT_PART_OF_THE_GRAPH",
        "referenced vertex collection is not part of the graph";
    GraphNegativeEdgeWeight = 1948, "GRAPH_NEGATIVE_EDGE_WEIGHT", "negative edge weight found";
    GraphCollectionNotPartOfTheGraph = 1949, "GRAPH_COLLECTION_NOT_PART_OF_THE_GRAPH",
        "the given collection is not part of the graph";
    SessionUnknown = 1950, "SESSION_UNKNOWN", "unknown session";
    SessionExpired = 1951, "SESSION_EXPIRED", "session expired";
    SimpleClientUnknownError = 2000, "SIMPLE_CLIENT_UNKNOWN_ERROR", "unknown client error";
    SimpleClientCouldNotConnect = 2001, "SIMPLE_CLIENT_COULD_NOT_CONNECT", "could not connect to server";
    SimpleClientCouldNotWrite = 2002, "SIMPLE_CLIENT_COULD_NOT_WRITE", "could not write to server";
    SimpleClientCouldNotRead = 2003, "SIMPLE_CLIENT_COULD_NOT_READ", "could not read from server";
    WasErlaube = 2019, "WAS_ERLAUBE", "was erlaube?!";
    InternalAql = 2200, "INTERNAL_AQL", "General internal AQL error";
    MalformedManifestFile = 3000, "MALFORMED_MANIFEST_FILE", "failed to parse manifest file";
    InvalidServiceManifest = 3001, "INVALID_SERVICE_MANIFEST", "manifest file is invalid";
    ServiceFilesMissing = 3002, "SERVICE_FILES_MISSING", "service files missing";
    ServiceFilesOutdated = 3003, "SERVICE_FILES_OUTDATED", "service files outdated";
    InvalidFoxxOptions = 3004, "INVALID_FOXX_OPTIONS", "service options are invalid";
    InvalidMountpoint = 3007, "INVALID_MOUNTPOINT", "invalid mountpath";
    ServiceNotFound = 3009, "SERVICE_NOT_FOUND", "service not found";
    ServiceNeedsConfiguration = 3010, "SERVICE_NEEDS_CONFIGURATION", "service needs configuration";
    ServiceMountpointConflict = 3011, "SERVICE_MOUNTPOINT_CONFLICT", "service already exists";
    ServiceManifestNotFound = 3012, "SERVICE_MANIFEST_NOT_FOUND", "missing manifest file";
    ServiceOptionsMalformed = 3013, "SERVICE_OPTIONS_MALFORMED", "failed to parse service options";
    ServiceSourceNotFound = 3014, "SERVICE_SOURCE_NOT_FOUND", "source path not found";
    ServiceSourceError = 3015, "SERVICE_SOURCE_ERROR", "error resolving source";
    ServiceUnknownScript = 3016, "SERVICE_UNKNOWN_SCRIPT", "unknown script";
    ServiceApiDisabled = 3099, "SERVICE_API_DISABLED", "service api disabled";
    ModuleNotFound = 3100, "MODULE_NOT_FOUND", "cannot locate module";
    ModuleSyntaxError = 3101, "MODULE_SYNTAX_ERROR", "syntax error in module";
    ModuleFailure = 3103, "MODULE_FAILURE", "failed to invoke module";
    NoSmartCollection = 4000, "NO_SMART_COLLECTION", "collection is not smart";
    NoSmartGraphAttribute = 4001, "NO_SMART_GRAPH_ATTRIBUTE", "smart graph attribute not given";
    CannotDropSmartCollection = 4002, "CANNOT_DROP_SMART_COLLECTION", "cannot drop this smart collection";
    KeyMustBePrefixedWithSmartGraphAttribute = 4003, "KEY_MUST_BE_PREFIXED_WITH_SMART_GRAPH_ATTRIBUTE",
        "in smart vertex collections _key must be a string and prefixed with the value of the smart graph attribute";
    IllegalSmartGraphAttribute = 4004, "ILLEGAL_SMART_GRAPH_ATTRIBUTE",
        "attribute cannot be used as smart graph attribute";
    SmartGraphAttributeMismatch = 4005, "SMART_GRAPH_ATTRIBUTE_MISMATCH", "smart graph attribute mismatch";
    InvalidSmartJoinAttribute = 4006, "INVALID_SMART_JOIN_ATTRIBUTE", "invalid smart join attribute declaration";
    KeyMustBePrefixedWithSmartJoinAttribute = 4007, "KEY_MUST_BE_PREFIXED_WITH_SMART_JOIN_ATTRIBUTE",
        "shard key value must be prefixed with the value of the smart join attribute";
    NoSmartJoinAttribute = 4008, "NO_SMART_JOIN_ATTRIBUTE", "smart join attribute not given or invalid";
    ClusterMustNotChangeSmartJoinAttribute = 4009, "CLUSTER_MUST_NOT_CHANGE_SMART_JOIN_ATTRIBUTE",
        "must not change the value of the smartJoinAttribute";
    InvalidDisjointSmartEdge = 4010, "INVALID_DISJOINT_SMART_EDGE", "non disjoint edge found";
    UnsupportedChangeInSmartToSatelliteDisjointEdgeDirection = 4011,
        "UNSUPPORTED_CHANGE_IN_SMART_TO_SATELLITE_DISJOINT_EDGE_DIRECTION",
        "Unsupported alternating Smart and Satellite in Disjoint SmartGraph.";
    ActionUnfinished = 6003, "ACTION_UNFINISHED", "maintenance action still processing";
    HotBackupInternal = 7001, "HOT_BACKUP_INTERNAL", "internal hot backup error";
    HotRestoreInternal = 7002, "HOT_RESTORE_INTERNAL", "internal hot restore error";
    BackupTopology = 7003, "BACKUP_TOPOLOGY", "backup does not match this topology";
    NoSpaceLeftOnDevice = 7004, "NO_SPACE_LEFT_ON_DEVICE", "no space left on device";
    FailedToUploadBackup = 7005, "FAILED_TO_UPLOAD_BACKUP", "failed to upload hot backup set to remote target";
    FailedToDownloadBackup = 7006, "FAILED_TO_DOWNLOAD_BACKUP", "failed to download hot backup set from remote source";
    NoSuchHotBackup = 7007, "NO_SUCH_HOT_BACKUP", "no such hot backup set can be found";
    RemoteRepositoryConfigBad = 7008, "REMOTE_REPOSITORY_CONFIG_BAD", "remote hotback repository configuration error";
    LocalLockFailed = 7009, "LOCAL_LOCK_FAILED", "some db servers cannot be reached for transaction locks";
    LocalLockRetry = 7010, "LOCAL_LOCK_RETRY", "some db servers cannot be reached for transaction locks";
    HotBackupConflict = 7011, "HOT_BACKUP_CONFLICT", "hot backup conflict";
    HotBackupDbserversAwol = 7012, "HOT_BACKUP_DBSERVERS_AWOL", "hot backup not all db servers reachable";
    ClusterCouldNotModifyAnalyzersInPlan = 7021, "CLUSTER_COULD_NOT_MODIFY_ANALYZERS_IN_PLAN",
        "analyzers in plan could not be modified";
    LicenseExpiredOrInvalid = 9001, "LICENSE_EXPIRED_OR_INVALID", "license has expired or is invalid";
    LicenseSignatureVerification = 9002, "LICENSE_SIGNATURE_VERIFICATION", "license verification failed";
    LicenseNonMatchingId = 9003, "LICENSE_NON_MATCHING_ID", "non-matching license id";
    LicenseFeatureNotEnabled = 9004, "LICENSE_FEATURE_NOT_ENABLED", "feature is not enabled by the license";
    LicenseResourceExhausted = 9005, "LICENSE_RESOURCE_EXHAUSTED", "the resource is exhausted";
    LicenseInvalid = 9006, "LICENSE_INVALID", "invalid license";
    LicenseConflict = 9007, "LICENSE_CONFLICT", "conflicting license";
    LicenseValidationFailed = 9008, "LICENSE_VALIDATION_FAILED", "failed to validate license signature";
    AgencyMalformedGossipMessage = 20001, "AGENCY_MALFORMED_GOSSIP_MESSAGE", "malformed gossip message";
    AgencyMalformedInquireRequest = 20002, "AGENCY_MALFORMED_INQUIRE_REQUEST", "malformed inquire request";
    AgencyInformMustBeObject = 20011, "AGENCY_INFORM_MUST_BE_OBJECT", "Inform message must be an object.";
    AgencyInformMustContainTerm = 20012, "AGENCY_INFORM_MUST_CONTAIN_TERM",
        "Inform message must contain uint parameter 'term'";
    AgencyInformMustContainId = 20013, "AGENCY_INFORM_MUST_CONTAIN_ID",
        "Inform message must contain string parameter 'id'";
    AgencyInformMustContainActive = 20014, "AGENCY_INFORM_MUST_CONTAIN_ACTIVE",
        "Inform message must contain array 'active'";
    AgencyInformMustContainPool = 20015, "AGENCY_INFORM_MUST_CONTAIN_POOL", "Inform message must contain object 'pool'";
    AgencyInformMustContainMinPing = 20016, "AGENCY_INFORM_MUST_CONTAIN_MIN_PING",
        "Inform message must contain object 'min ping'";
    AgencyInformMustContainMaxPing = 20017, "AGENCY_INFORM_MUST_CONTAIN_MAX_PING",
        "Inform message must contain object 'max ping'";
    AgencyInformMustContainTimeoutMult = 20018, "AGENCY_INFORM_MUST_CONTAIN_TIMEOUT_MULT",
        "Inform message must contain object 'timeoutMult'";
    AgencyCannotRebuildDbs = 20021, "AGENCY_CANNOT_REBUILD_DBS", "Cannot rebuild readDB and spearHead";
    AgencyMalformedTransaction = 20030, "AGENCY_MALFORMED_TRANSACTION", "malformed agency transaction";
    SupervisionGeneralFailure = 20501, "SUPERVISION_GENERAL_FAILURE", "general supervision failure";
    QueueFull = 21003, "QUEUE_FULL", "queue is full";
    QueueTimeRequirementViolated = 21004, "QUEUE_TIME_REQUIREMENT_VIOLATED", "queue time violated";
    TooManyDetachedThreads = 21005, "TOO_MANY_DETACHED_THREADS", "too many detached scheduler threads";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_is_found_by_its_number_and_its_name() {
        for &code in ErrorCode::ALL {
            assert_eq!(ErrorCode::from_number(code.into()), Some(code));
            assert_eq!(ErrorCode::from_name(code.name()), Some(code));
        }

        let leader = ErrorCode::from_number(1489).map(ErrorCode::name);
        assert_eq!(leader, Some("CLUSTER_SHARD_LEADER_REFUSES_REPLICATION"));
        assert_eq!(ErrorCode::from_name("ERROR_FAILED"), Some(ErrorCode::Failed));
        assert_eq!(ErrorCode::from_number(999_999), None);
    }

    #[test]
    fn variants_are_named_like_the_errors() {
        for code in ErrorCode::ALL {
            assert_eq!(format!("{code:?}").to_uppercase(), code.name().replace('_', ""));
        }
    }
}
