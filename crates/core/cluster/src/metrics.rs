//! Reads the metrics of a server, which are in the text format of Prometheus.

use std::collections::BTreeMap;

/// One value of a metric.
#[derive(Debug, Clone, PartialEq)]
pub struct MetricSample<'a> {
    /// The name of its metric.
    pub name: &'a str,
    /// These distinguish it from the other values of that metric.
    pub labels: BTreeMap<&'a str, String>,
    /// It may be infinite, or not a number.
    pub value: f64,
}

/// Returns the samples in a response. Comments and other lines are left out.
pub fn metric_samples(text: &str) -> impl Iterator<Item = MetricSample<'_>> {
    text.lines().filter(|line| !line.starts_with('#')).filter_map(sample)
}

/// Parses `NAME{LABEL="TEXT",…} VALUE TIME`, where the labels and the time are optional.
fn sample(line: &str) -> Option<MetricSample<'_>> {
    let (name, rest) = line.split_at(line.find(['{', ' ', '\t'])?);
    let mut rest = rest.trim_start();
    let mut labels = BTreeMap::new();
    if let Some(list) = rest.strip_prefix('{') {
        rest = list.trim_start();
        while !rest.starts_with('}') {
            let (label, quoted) = rest.split_once('=')?;
            let (text, after) = unquoted(quoted.trim_start())?;
            labels.insert(label.trim(), text);
            rest = after.trim_start_matches([',', ' ']);
        }
        rest = &rest[1..];
    }

    let value = rest.split_whitespace().next()?.parse().ok()?;
    Some(MetricSample { name, labels, value })
}

/// Returns the string with which a text begins, and the rest.
fn unquoted(text: &str) -> Option<(String, &str)> {
    let mut letters = text.strip_prefix('"')?.chars();
    let mut content = String::new();
    loop {
        content.push(match letters.next()? {
            '"' => return Some((content, letters.as_str())),
            '\\' => letters
                .next()
                .map(|escaped| if escaped == 'n' { '\n' } else { escaped })?,
            letter => letter,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_blanks_and_times_are_optional() {
        let text = "# HELP a 1\na 1 1700000000\n\nb{}2.5\nc{le=\"+Inf\", path=\"x} \\\"y\\\",\",} +Inf\nd{e=\"1 2";
        let samples: Vec<_> = metric_samples(text).collect();
        let values: Vec<_> = samples.iter().map(|sample| (sample.name, sample.value)).collect();
        assert_eq!(values, [("a", 1.0), ("b", 2.5), ("c", f64::INFINITY)]);
        assert_eq!(Vec::from_iter(samples[2].labels.values()), ["+Inf", "x} \"y\","]);
    }
}
