//! Rounds of measurements, and the rows of the Markdown table that show their medians.

use std::fmt;

use anyhow::Result;

pub(super) const HEADER: &str = "| Task | agencysh | Compared with | Result | agencysh is |\n|---|--:|---|--:|---|";

/// Results that differ by a smaller factor are reported as equal.
const MIN_SIGNIFICANT_FACTOR: f64 = 1.05;

#[derive(Clone, Copy)]
pub(super) enum Unit {
    Seconds,
    PerSecond,
    Megabytes,
    /// The ratio of two durations.
    Factor,
}

/// The medians of agencysh and of its peer for one task.
pub(super) struct Row {
    task: String,
    unit: Unit,
    own: f64,
    peer: Option<PeerResult>,
}

struct PeerResult {
    name: String,
    /// `None` if the peer is not installed.
    value: Option<f64>,
}

impl Row {
    /// Measures a task that has no peer.
    pub(super) fn measure(task: &str, unit: Unit, rounds: usize, mut own: impl FnMut() -> Result<f64>) -> Result<Self> {
        let values = (0..rounds).map(|_| own()).collect::<Result<_>>()?;
        Ok(Self {
            task: task.to_owned(),
            unit,
            own: median(values),
            peer: None,
        })
    }

    /// Measures agencysh and a peer, which is `None` if it is not installed.
    ///
    /// The two alternate, so that a change in the load of the machine affects both.
    pub(super) fn compare(
        task: &str,
        unit: Unit,
        rounds: usize,
        mut own: impl FnMut() -> Result<f64>,
        peer_name: &str,
        mut peer: Option<impl FnMut() -> Result<f64>>,
    ) -> Result<Self> {
        let mut own_values = Vec::new();
        let mut peer_values = Vec::new();
        for _ in 0..rounds {
            own_values.push(own()?);
            if let Some(peer) = &mut peer {
                peer_values.push(peer()?);
            }
        }

        let peer = PeerResult {
            name: peer_name.to_owned(),
            value: if peer.is_some() {
                Some(median(peer_values))
            } else {
                None
            },
        };
        Ok(Self {
            task: task.to_owned(),
            unit,
            own: median(own_values),
            peer: Some(peer),
        })
    }
}

impl fmt::Display for Row {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = self.unit;
        write!(formatter, "| {} | {} ", self.task, unit.format(self.own))?;

        match &self.peer {
            None => write!(formatter, "| | | |"),
            Some(PeerResult { name, value: None }) => write!(formatter, "| {name} | not installed | |"),
            Some(PeerResult {
                name,
                value: Some(value),
            }) => {
                write!(
                    formatter,
                    "| {name} | {} | {} |",
                    unit.format(*value),
                    unit.format_ratio(self.own, *value)
                )
            }
        }
    }
}

impl Unit {
    fn format(self, value: f64) -> String {
        match self {
            Self::Seconds if value < 0.01 => format!("{:.2} ms", value * 1000.0),
            Self::Seconds if value < 1.0 => format!("{:.0} ms", value * 1000.0),
            Self::Seconds => format!("{value:.2} s"),
            Self::PerSecond => format!("{value:.0}/s"),
            Self::Megabytes => format!("{value:.0} MB"),
            Self::Factor => format!("{value:.1} × as long"),
        }
    }

    /// Describes the ratio in words, because a larger value is better for some units and worse for others.
    fn format_ratio(self, own: f64, peer: f64) -> String {
        let speedup = match self {
            Self::Seconds | Self::Megabytes | Self::Factor => peer / own,
            Self::PerSecond => own / peer,
        };

        let (factor, word) = if speedup >= 1.0 {
            (speedup, "faster")
        } else {
            (1.0 / speedup, "slower")
        };
        if factor < MIN_SIGNIFICANT_FACTOR {
            return "as fast".to_owned();
        }

        if factor < 10.0 {
            format!("{factor:.1} × {word}")
        } else {
            format!("{factor:.0} × {word}")
        }
    }
}

pub(super) fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
