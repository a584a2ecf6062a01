//! The cluster that a test file requires.

use agencysh_cluster::LaunchOptions;
use agencysh_natives::{NativeError, NativeResult, to_json, with_causes};
use agencysh_runtime::ErrorCode;
use rhai::{Dynamic, Map};
use serde_json::{Map as JsonMap, Value};

/// The servers for code that was written for arangosh, which expects a coordinator.
const ARANGOSH_CLUSTER: [(&str, usize); 3] = [("agents", 3), ("dbservers", 3), ("coordinators", 1)];

/// Result of `fn cluster()` in a test file: options of `cluster::launch`.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ClusterRequirements {
    options: JsonMap<String, Value>,
    /// Names and values for the command line of all servers.
    server_options: Vec<(String, String)>,
}

impl ClusterRequirements {
    /// The seed that the file has chosen, if any.
    pub(crate) fn seed(&self) -> Option<u64> {
        self.options.get("seed")?.as_u64()
    }

    /// The requirements of a file without `fn cluster()`. `configured` are its default options, if it has any.
    pub fn by_default(configured: Option<JsonMap<String, Value>>, is_ported: bool) -> Self {
        let options = match configured {
            Some(options) => options,
            None if is_ported => ARANGOSH_CLUSTER
                .iter()
                .map(|(role, count)| ((*role).to_owned(), (*count).into()))
                .collect(),
            None => JsonMap::new(),
        };
        let mut requirements = Self {
            options,
            ..Self::default()
        };

        // This is the same cluster that ArangoDB's own framework starts.
        if is_ported && requirements.dbservers() + requirements.coordinators() == 0 {
            requirements.options.entry("empty_agency").or_insert(true.into());
        }
        requirements
    }

    /// Converts the result of `fn cluster()`.
    ///
    /// # Errors
    /// It is not a map, or has invalid options.
    pub(crate) fn read(value: &Dynamic) -> NativeResult<Self> {
        if !value.is::<Map>() {
            let message = format!("cluster() must return a map, not {}", value.type_name());
            return Err(NativeError::wrong_type(message));
        }

        let options = to_json(value)?.as_object().cloned().unwrap_or_default();
        let requirements = Self {
            options,
            ..Self::default()
        };
        // Report invalid options now, rather than when the cluster is launched.
        requirements.options()?;
        Ok(requirements)
    }

    /// Replaces some options of `cluster::launch`, and adds options for all servers.
    pub(crate) fn with_options(mut self, launch: JsonMap<String, Value>, servers: Vec<(String, String)>) -> Self {
        self.options.extend(launch);
        self.server_options.extend(servers);
        self
    }

    /// The options, with their defaults.
    ///
    /// # Errors
    /// An option is unknown or has an invalid value.
    pub fn options(&self) -> NativeResult<LaunchOptions> {
        LaunchOptions::from_map(&self.options)
            .and_then(|mut options| {
                let added = self
                    .server_options
                    .iter()
                    .map(|(name, value)| format!("{name}={value}").parse());
                options.add_server_options(&added.collect::<Result<Vec<_>, _>>()?);
                Ok(options)
            })
            .map_err(|error| NativeError::arango(error.kind(), ErrorCode::BadParameter, with_causes(&error)))
    }

    /// Returns whether the file specifies where the servers run.
    pub fn has_backend(&self) -> bool {
        self.options.get("backend").is_some_and(|value| !value.is_null())
    }

    /// Number of DB-servers.
    pub fn dbservers(&self) -> usize {
        self.count("dbservers")
    }

    /// Number of coordinators.
    pub fn coordinators(&self) -> usize {
        self.count("coordinators")
    }

    /// The reason why these server counts are too low, if they are. Only counts that the file specifies are checked.
    ///
    /// `found` has the numbers of agents, DB-servers and coordinators, in this order.
    pub fn unmet_by(&self, found: [usize; 3]) -> Option<String> {
        let required = [
            ("agents", self.count("agents")),
            ("DB-servers", self.dbservers()),
            ("coordinators", self.coordinators()),
        ];
        for ((servers, required), found) in required.into_iter().zip(found) {
            if found < required {
                return Some(format!("it requires {required} {servers}, found {found}"));
            }
        }
        None
    }

    /// The number of servers that an option asks for. A missing option requires none.
    fn count(&self, key: &str) -> usize {
        let count = self.options.get(key).and_then(Value::as_u64);
        count.and_then(|count| usize::try_from(count).ok()).unwrap_or(0)
    }
}
