//! Finds one number among the metrics of a server.

use std::collections::BTreeSet;

use agencysh_cluster::{MetricSample, metric_samples};
use agencysh_runtime::nearest;
use agencysh_runtime::prelude::*;

use super::ServerHandle;
use crate::cluster_error;
use crate::kinds;

const METRICS_PATH: &str = "/_admin/metrics/v2";

/// The number of names, or of sets of labels, that an error lists.
const MAX_LISTED: usize = 10;

/// Returns the value in `text` that has a name and these labels. If there are several, returns their `sum` or fails.
fn value_in(text: &str, server: &str, name: &str, labels: &Map, sum: bool) -> Result<FLOAT> {
    let named: Vec<_> = metric_samples(text).filter(|sample| sample.name == name).collect();
    ensure!(
        !named.is_empty(),
        "{server} has no metric '{name}'{}",
        proposal(text, name)
    );

    let has_labels = |sample: &&MetricSample<'_>| {
        let mut wanted = labels.iter();
        wanted.all(|(label, value)| {
            sample
                .labels
                .get(label.as_str())
                .is_some_and(|text| is_label(text, value))
        })
    };
    match &named.iter().filter(has_labels).collect::<Vec<_>>()[..] {
        [] => bail!(
            "'{name}' of {server} has no value with these labels, only {}",
            label_list(&named)
        ),
        [only] => Ok(only.value),
        several if sum => Ok(several.iter().map(|sample| sample.value).sum()),
        several => bail!(
            "'{name}' of {server} has {} values; choose one by its labels: {}",
            several.len(),
            label_list(several.iter().copied())
        ),
    }
}

/// The bound of a bucket is a number, which a server may write as `1` or as `1.000000`.
fn is_label(text: &str, wanted: &Dynamic) -> bool {
    let as_number = |text: &str| text.parse::<FLOAT>().ok();
    let is_number = wanted.is_int() || wanted.is_float();
    text == wanted.to_string() || (is_number && as_number(text) == as_number(&wanted.to_string()))
}

/// Proposes the names that contain an unknown one, or else the nearest.
fn proposal(text: &str, unknown: &str) -> String {
    let names: BTreeSet<&str> = metric_samples(text).map(|sample| sample.name).collect();
    let mut similar: Vec<&str> = names.iter().copied().filter(|name| name.contains(unknown)).collect();
    if similar.is_empty() {
        similar.extend(nearest(unknown, names));
    }
    if similar.is_empty() {
        return String::new();
    }
    format!(
        "; did you mean {}?",
        listed(similar.iter().map(|name| format!("'{name}'")))
    )
}

fn label_list<'a>(samples: impl IntoIterator<Item = &'a MetricSample<'a>>) -> String {
    listed(samples.into_iter().map(|sample| {
        let labels = sample.labels.iter().map(|(label, text)| format!("{label}: {text:?}"));
        format!("#{{ {} }}", labels.collect::<Vec<_>>().join(", "))
    }))
}

fn listed(items: impl Iterator<Item = String>) -> String {
    let mut items: Vec<String> = items.take(MAX_LISTED + 1).collect();
    if let Some(surplus) = items.get_mut(MAX_LISTED) {
        "…".clone_into(surplus);
    }
    items.join(", ")
}

#[natives("server")]
pub mod natives {
    /// Returns a number from the metrics of a server.
    ///
    /// `server.metric(name: string, labels?: map, options?: map) -> float`
    ///
    /// `labels` has as many as it takes to choose one value, such as `#{ le: "+Inf" }`.
    /// Option `sum: boolean = false`: adds up the values if several have these labels.
    /// Option `timeout: seconds = 30`: for the request, which is repeated if the connection is lost.
    /// Errors: `argument.invalid` (10) for an unknown name, with similar ones, and unless the labels choose one value,
    /// with those that there are; `cluster.no_metrics` (4) if the server refuses; those of `server.request`.
    /// arangosh equivalent: `instance.getMetric(name)`, which adds up.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// assert::equal(dbserver.metric("arangodb_shards_out_of_sync"), 0);
    /// ```
    fn metric(server: &mut ServerHandle, name: &str, labels: Option<Map>, options: CallOptions) -> Result<FLOAT> {
        // No metric has a label such as `timeout`.
        let mut labels = labels.unwrap_or_default();
        let misplaced = options.misplaced_in(&labels.clone().into());
        if misplaced.is_some() {
            labels.clear();
        }
        let options = misplaced.unwrap_or(options);

        let timeout = options.duration("timeout")?.unwrap_or_default();
        let response = server.cluster().read(server.name(), METRICS_PATH, timeout);
        let response = response.map_err(cluster_error)?;
        if response.status != 200 {
            let message = format!("{} refuses its metrics: status {}", server.name(), response.status);
            return Err(NativeError::arango(
                kinds::CLUSTER_NO_METRICS,
                ErrorCode::Internal,
                message,
            ));
        }

        let text = String::from_utf8_lossy(&response.body);
        value_in(&text, server.name(), name, &labels, options.is_set("sum")?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_choose_a_value_and_errors_say_what_there_is() {
        let text = "lag_bucket{le=\"1.000000\"} 2\nlag_bucket{le=\"+Inf\"} 5\nlag_count 5";
        let value = |name, le: Option<Dynamic>, sum| {
            let labels = le.map(|le| map_of([("le", le)])).unwrap_or_default();
            value_in(text, "a", name, &labels, sum).map_or_else(|error| error.message().to_owned(), |n| n.to_string())
        };
        assert_eq!(value("lag_bucket", Some(Dynamic::ONE), false), "2");
        assert_eq!(value("lag_bucket", Some("+Inf".into()), false), "5");
        assert_eq!(value("lag_bucket", None, true), "7");
        assert!(value("lag_bucket", None, false).ends_with(r#"#{ le: "1.000000" }, #{ le: "+Inf" }"#));
        assert!(value("lag_bucket", Some(Dynamic::TWO), true).contains("no value with these labels"));
        assert!(value("lag", None, false).ends_with("did you mean 'lag_bucket', 'lag_count'?"));
        assert!(value("lag_cuont", None, false).ends_with("did you mean 'lag_count'?"));
    }
}
