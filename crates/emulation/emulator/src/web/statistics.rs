//! Statistics of a server: as JSON for `/_admin/statistics`, as text for Prometheus.
//!
//! The listener counts connections and requests in `ServerStatistics`. For a report, these counts and the state of the
//! process become *figures*, ArangoDB's term for single values, each of which has a name in both formats. The response
//! times are a histogram rather than a single value, so each format adds them separately.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use agencysh_os::proc_stat::{ProcessStat, physical_memory};
use axum::http::Method;
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use crate::{environment, lock};

/// The names under which the requests with one HTTP method are counted; see [`Figure`].
struct MethodFigure {
    method: &'static str,
    id: &'static str,
    name: &'static str,
}

/// The last entry counts all other methods.
const METHODS: [MethodFigure; 8] = [
    MethodFigure {
        method: "GET",
        id: "requestsGet",
        name: "http_get_requests_total",
    },
    MethodFigure {
        method: "HEAD",
        id: "requestsHead",
        name: "http_head_requests_total",
    },
    MethodFigure {
        method: "POST",
        id: "requestsPost",
        name: "http_post_requests_total",
    },
    MethodFigure {
        method: "PUT",
        id: "requestsPut",
        name: "http_put_requests_total",
    },
    MethodFigure {
        method: "PATCH",
        id: "requestsPatch",
        name: "http_patch_requests_total",
    },
    MethodFigure {
        method: "DELETE",
        id: "requestsDelete",
        name: "http_delete_requests_total",
    },
    MethodFigure {
        method: "OPTIONS",
        id: "requestsOptions",
        name: "http_options_requests_total",
    },
    MethodFigure {
        method: "",
        id: "requestsOther",
        name: "other_http_requests_total",
    },
];

const TOTAL_TIME: &str = "arangodb_client_connection_statistics_total_time";
/// Upper limits of the response-time buckets, in seconds. An extra, final bucket counts all slower responses.
const RESPONSE_TIME_BUCKETS: [f64; 9] = [0.01, 0.05, 0.1, 0.2, 0.5, 1.0, 5.0, 15.0, 30.0];

struct FigureGroup {
    id: &'static str,
    name: &'static str,
    metric_prefix: &'static str,
}

const GROUPS: [FigureGroup; 4] = [
    FigureGroup {
        id: "system",
        name: "Process Statistics",
        metric_prefix: "arangodb_process_statistics",
    },
    FigureGroup {
        id: "client",
        name: "Client Connection Statistics",
        metric_prefix: "arangodb_client_connection_statistics",
    },
    FigureGroup {
        id: "http",
        name: "HTTP Request Statistics",
        metric_prefix: "arangodb_http_request_statistics",
    },
    FigureGroup {
        id: "server",
        name: "Server Statistics",
        metric_prefix: "arangodb_server_statistics",
    },
];

/// A value that is served both as JSON and as a metric.
struct Figure {
    /// Key in `/_admin/statistics`.
    id: &'static str,
    /// Name of the metric without the prefix of the group.
    name: &'static str,
    help: &'static str,
    value: f64,
}

/// A counter or gauge for Prometheus.
pub(crate) struct Metric {
    /// Ends with `_total` for a counter.
    pub(crate) name: &'static str,
    pub(crate) help: &'static str,
    pub(crate) value: f64,
}

/// A number of events, for a [`Metric`].
#[derive(Debug, Default)]
pub(crate) struct Counter(AtomicU64);

impl Counter {
    pub(crate) fn increment(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

#[derive(Clone, Debug, Default)]
struct ResponseTimes {
    sum: f64,
    buckets: [u64; RESPONSE_TIME_BUCKETS.len() + 1],
}

/// Requests and connections of a running server.
#[derive(Debug)]
pub(crate) struct ServerStatistics {
    started: Instant,
    connections: AtomicU64,
    async_requests: AtomicU64,
    /// By position in [`METHODS`].
    requests: [AtomicU64; METHODS.len()],
    response_times: Mutex<ResponseTimes>,
}

impl Default for ServerStatistics {
    fn default() -> Self {
        Self {
            started: Instant::now(),
            connections: AtomicU64::default(),
            async_requests: AtomicU64::default(),
            requests: Default::default(),
            response_times: Mutex::default(),
        }
    }
}

impl ServerStatistics {
    pub(super) fn open_connection(self: &Arc<Self>) -> OpenConnection {
        self.connections.fetch_add(1, Ordering::Relaxed);
        OpenConnection(Arc::clone(self))
    }

    /// Counts a request with the time until its response.
    pub(super) fn record_request(&self, method: &Method, is_async: bool, duration: Duration) {
        let position = METHODS.iter().position(|figure| figure.method == method.as_str());
        let other_methods = METHODS.len() - 1;
        self.requests[position.unwrap_or(other_methods)].fetch_add(1, Ordering::Relaxed);
        if is_async {
            self.async_requests.fetch_add(1, Ordering::Relaxed);
        }

        let seconds = duration.as_secs_f64();
        let mut times = lock(&self.response_times);
        times.sum += seconds;
        times.buckets[RESPONSE_TIME_BUCKETS.partition_point(|limit| *limit < seconds)] += 1;
    }

    /// The figures of each group in [`GROUPS`].
    fn figures(&self) -> [Vec<Figure>; GROUPS.len()] {
        let memory = physical_memory().unwrap_or(0) as f64;
        let client = vec![Figure {
            id: "httpConnections",
            name: "client_connections",
            help: "Open client connections",
            value: load(&self.connections),
        }];
        [
            process_figures(memory).unwrap_or_default(),
            client,
            self.http_figures(),
            self.server_figures(memory),
        ]
    }

    fn http_figures(&self) -> Vec<Figure> {
        let total = self.requests.iter().map(load).sum();
        let mut figures = vec![
            Figure {
                id: "requestsTotal",
                name: "total_requests_total",
                help: "HTTP requests",
                value: total,
            },
            Figure {
                id: "requestsAsync",
                name: "async_requests_total",
                help: "Asynchronous requests",
                value: load(&self.async_requests),
            },
        ];

        for (MethodFigure { id, name, .. }, count) in METHODS.into_iter().zip(&self.requests) {
            figures.push(Figure {
                id,
                name,
                help: "HTTP requests with this method",
                value: load(count),
            });
        }
        figures
    }

    fn server_figures(&self, memory: f64) -> Vec<Figure> {
        vec![
            Figure {
                id: "uptime",
                name: "server_uptime_total",
                help: "Seconds since the start of the server",
                value: self.started.elapsed().as_secs_f64(),
            },
            Figure {
                id: "physicalMemory",
                name: "physical_memory",
                help: "Memory of the system in bytes",
                value: memory,
            },
        ]
    }

    /// The body of `/_admin/statistics`.
    pub(crate) fn to_json(&self) -> Json {
        let time = environment::system_now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_secs_f64();

        let mut body = json!({ "error": false, "code": 200, "time": time, "enabled": true });
        for (group, figures) in GROUPS.into_iter().zip(self.figures()) {
            for Figure { id, value, .. } in figures {
                // Clients expect integers without a fraction.
                let is_integer = value.fract() == 0.0;
                body[group.id][id] = if is_integer { json!(value as u64) } else { json!(value) };
            }
        }

        let ResponseTimes { sum, buckets } = lock(&self.response_times).clone();
        let count: u64 = buckets.iter().sum();
        body["client"]["totalTime"] = json!({ "sum": sum, "count": count, "counts": buckets });
        body
    }

    /// The body of `/_admin/statistics-description`.
    pub(crate) fn descriptions(&self) -> Json {
        let groups = GROUPS.map(|group| json!({ "group": group.id, "name": group.name, "description": group.name }));
        let mut figures = vec![json!({
            "group": "client", "identifier": "totalTime", "name": "Total time",
            "description": "Time until the response", "type": "distribution",
            "cuts": RESPONSE_TIME_BUCKETS, "units": "seconds",
        })];

        for (group, described) in GROUPS.into_iter().zip(self.figures()) {
            for Figure { id, name, help, .. } in described {
                let kind = if is_counter(name) { "accumulated" } else { "current" };
                figures.push(json!({
                    "group": group.id,
                    "identifier": id,
                    "name": help,
                    "description": help,
                    "type": kind,
                    "units": "number",
                }));
            }
        }

        json!({ "error": false, "code": 200, "groups": groups, "figures": figures })
    }

    /// All figures and `others` in the text format of Prometheus.
    pub(crate) fn to_prometheus(&self, role: &str, others: Vec<Metric>) -> String {
        let mut text = String::new();
        for (group, figures) in GROUPS.into_iter().zip(self.figures()) {
            for Figure { name, help, value, .. } in figures {
                text += &sample(&format!("{}_{name}", group.metric_prefix), help, role, value);
            }
        }

        for Metric { name, help, value } in others {
            text += &sample(name, help, role, value);
        }

        text + &self.response_time_histogram(role)
    }

    /// The response times in the text format of Prometheus.
    fn response_time_histogram(&self, role: &str) -> String {
        let mut text = metric_header(TOTAL_TIME, "Seconds until the response", "histogram");
        let ResponseTimes { sum, buckets } = lock(&self.response_times).clone();
        let limits = RESPONSE_TIME_BUCKETS
            .iter()
            .map(f64::to_string)
            .chain(["+Inf".to_owned()]);
        // The buckets of Prometheus are cumulative.
        let mut count = 0;
        for (limit, number) in limits.zip(buckets) {
            count += number;
            text += &format!("{TOTAL_TIME}_bucket{{role=\"{role}\",le=\"{limit}\"}} {count}\n");
        }

        text += &format!("{TOTAL_TIME}_sum{{role=\"{role}\"}} {sum}\n");
        text + &format!("{TOTAL_TIME}_count{{role=\"{role}\"}} {count}\n")
    }
}

/// Counts a connection until it is dropped.
pub(super) struct OpenConnection(Arc<ServerStatistics>);

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.0.connections.fetch_sub(1, Ordering::Relaxed);
    }
}

fn load(counter: &AtomicU64) -> f64 {
    counter.load(Ordering::Relaxed) as f64
}

/// The lines that precede the values of a metric in the text format of Prometheus.
fn metric_header(name: &str, help: &str, kind: &str) -> String {
    format!("# HELP {name} {help}.\n# TYPE {name} {kind}\n")
}

/// A counter or gauge in the text format of Prometheus.
fn sample(name: &str, help: &str, role: &str, value: f64) -> String {
    let kind = if is_counter(name) { "counter" } else { "gauge" };
    format!("{}{name}{{role=\"{role}\"}} {value}\n", metric_header(name, help, kind))
}

fn is_counter(metric: &str) -> bool {
    metric.ends_with("_total")
}

/// Processor time and memory of this process; `None` if the system does not report them.
fn process_figures(system_memory: f64) -> Option<Vec<Figure>> {
    let stat = ProcessStat::current()?;
    let minor = stat.minor_page_faults as f64;
    let major = stat.major_page_faults as f64;
    let resident = stat.resident_size as f64;
    let fraction = resident / system_memory.max(1.0);

    Some(vec![
        Figure {
            id: "minorPageFaults",
            name: "minor_page_faults_total",
            help: "Minor page faults",
            value: minor,
        },
        Figure {
            id: "majorPageFaults",
            name: "major_page_faults_total",
            help: "Major page faults",
            value: major,
        },
        Figure {
            id: "userTime",
            name: "user_time",
            help: "Seconds of processor time in user mode",
            value: stat.user_time,
        },
        Figure {
            id: "systemTime",
            name: "system_time",
            help: "Seconds of processor time in kernel mode",
            value: stat.system_time,
        },
        Figure {
            id: "numberOfThreads",
            name: "number_of_threads",
            help: "Threads",
            value: stat.threads as f64,
        },
        Figure {
            id: "residentSize",
            name: "resident_set_size",
            help: "Resident memory in bytes",
            value: resident,
        },
        Figure {
            id: "residentSizePercent",
            name: "resident_set_size_percent",
            help: "Resident share of memory",
            value: fraction,
        },
        Figure {
            id: "virtualSize",
            name: "virtual_memory_size",
            help: "Virtual memory in bytes",
            value: stat.virtual_size as f64,
        },
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_counted_by_method_and_time() {
        let statistics = Arc::new(ServerStatistics::default());
        let connection = statistics.open_connection();
        statistics.record_request(&Method::GET, false, Duration::from_millis(10));
        statistics.record_request(&Method::GET, true, Duration::from_millis(20));
        statistics.record_request(&Method::TRACE, false, Duration::from_secs(60));
        let body = statistics.to_json();

        for (figure, number) in [
            ("requestsTotal", 3),
            ("requestsAsync", 1),
            ("requestsGet", 2),
            ("requestsOther", 1),
            ("requestsPut", 0),
        ] {
            assert_eq!(body["http"][figure], number, "{figure}");
        }

        assert_eq!(body["client"]["httpConnections"], 1);
        assert_eq!(
            body["client"]["totalTime"]["counts"],
            json!([1, 1, 0, 0, 0, 0, 0, 0, 0, 1])
        );

        drop(connection);
        let text = statistics.to_prometheus("AGENT", Vec::new());
        for line in [
            "arangodb_client_connection_statistics_client_connections{role=\"AGENT\"} 0",
            "arangodb_client_connection_statistics_total_time_bucket{role=\"AGENT\",le=\"0.05\"} 2",
            "arangodb_client_connection_statistics_total_time_bucket{role=\"AGENT\",le=\"+Inf\"} 3",
        ] {
            assert!(text.lines().any(|actual| actual == line), "{line} is not in\n{text}");
        }
    }
}
