//! Messages that recommend commands.
//!
//! Whoever finds a problem knows which command helps, but not how the user has reached the cluster. Without that, the
//! command could run against another one. So an [`Advice`] keeps its commands apart from its prose, and whoever shows
//! it completes them with an [`AdviceTarget`].

use std::ops::Range;

use serde::{Serialize, Serializer};

/// Concatenates strings and [`Advice`] into one `Advice`.
#[macro_export]
macro_rules! advice {
    ($($part:expr),+ $(,)?) => {
        $crate::Advice::default()$(.then($part))+
    };
}

/// A message, in which some parts may be commands of agencysh.
///
/// It does not implement `Display`, because `format!` would turn the commands into prose. It is serialized as a string
/// without a target, since a program knows its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Advice {
    text: String,
    /// The byte range of each command in `text`, in order.
    commands: Vec<(Range<usize>, CommandInput)>,
}

/// What a command works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommandInput {
    Nothing,
    Servers,
    /// Servers, or a dump at some moment.
    State,
    /// Servers, or a dump as a whole.
    Log,
}

/// The options that direct a command to what was examined. Each string is quoted for a shell, and may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct AdviceTarget {
    /// For a command that needs running servers.
    servers: String,
    /// For a command that reads the state of a cluster.
    state: String,
    /// For a command that reads the agency's log.
    log: String,
}

/// A part of a completed [`Advice`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum AdvicePart {
    /// Prose.
    Text(String),
    /// A command with its target.
    Command(String),
}

impl Advice {
    /// A command that needs running servers. `arguments` follow `agencysh`, with names [quoted](crate::words::word).
    pub fn command(arguments: impl AsRef<str>) -> Self {
        Self::of_command(arguments.as_ref(), CommandInput::Servers)
    }

    /// Like [`Self::command`], for one that also takes `--dump` and `--at`.
    pub fn inspection(arguments: impl AsRef<str>) -> Self {
        Self::of_command(arguments.as_ref(), CommandInput::State)
    }

    /// The command that lists the events.
    pub fn events() -> Self {
        Self::of_command("events", CommandInput::Log)
    }

    /// The command that explains a finding.
    pub fn explanation(id: &str) -> Self {
        Self::of_command(&format!("doc {id}"), CommandInput::Nothing)
    }

    fn of_command(arguments: &str, input: CommandInput) -> Self {
        let text = format!("agencysh {arguments}");
        let commands = vec![(0..text.len(), input)];
        Self { text, commands }
    }

    /// Appends a string or another advice.
    #[must_use]
    pub fn then(mut self, next: impl Into<Self>) -> Self {
        let next = next.into();
        let offset = self.text.len();
        for (range, input) in next.commands {
            self.commands.push((range.start + offset..range.end + offset, input));
        }
        self.text += &next.text;
        self
    }

    /// Joins steps with semicolons.
    pub fn steps(steps: impl IntoIterator<Item = Self>) -> Self {
        let joined = steps.into_iter().reduce(|joined, step| joined.then("; ").then(step));
        joined.unwrap_or_default()
    }

    /// Returns whether it has any command.
    pub fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    /// The message for a program. A person gets [`Self::text_for`].
    pub fn without_target(&self) -> &str {
        &self.text
    }

    /// The message, with a target at the end of each command.
    pub fn text_for(&self, target: &AdviceTarget) -> String {
        let parts = self.parts_for(target).into_iter();
        parts
            .map(|(AdvicePart::Text(text) | AdvicePart::Command(text))| text)
            .collect()
    }

    /// Like [`Self::text_for`], in parts.
    pub fn parts_for(&self, target: &AdviceTarget) -> Vec<AdvicePart> {
        let mut parts = Vec::new();
        let mut end = 0;
        for (range, input) in &self.commands {
            let options = match input {
                CommandInput::Nothing => "",
                CommandInput::Servers => &target.servers,
                CommandInput::State => &target.state,
                CommandInput::Log => &target.log,
            };
            let command = format!("{} {options}", &self.text[range.clone()]);

            parts.push(AdvicePart::Text(self.text[end..range.start].to_owned()));
            parts.push(AdvicePart::Command(command.trim_end().to_owned()));
            end = range.end;
        }
        parts.push(AdvicePart::Text(self.text[end..].to_owned()));
        parts
    }
}

impl From<String> for Advice {
    fn from(text: String) -> Self {
        let commands = Vec::new();
        Self { text, commands }
    }
}

impl From<&String> for Advice {
    fn from(text: &String) -> Self {
        text.clone().into()
    }
}

impl From<&str> for Advice {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<&Self> for Advice {
    fn from(advice: &Self) -> Self {
        advice.clone()
    }
}

impl Serialize for Advice {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl AdviceTarget {
    /// The options that select the running servers.
    pub fn server_options(&self) -> &str {
        &self.servers
    }

    /// Servers whose address the user has to fill in.
    pub fn placeholder() -> Self {
        Self::of_servers("--endpoint URL".to_owned())
    }

    /// The running servers that these options select.
    pub fn of_servers(options: String) -> Self {
        Self {
            state: options.clone(),
            log: options.clone(),
            servers: options,
        }
    }

    /// A dump, possibly at a moment; both are quoted. It does not say where its cluster can be reached.
    pub fn of_dump(file: &str, at: Option<String>) -> Self {
        let log = format!("--dump {file}");
        Self {
            state: at.map_or_else(|| log.clone(), |at| format!("{log} --at {at}")),
            log,
            ..Self::placeholder()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_gets_the_target_that_it_takes() {
        let advice = Advice::steps([
            advice!["é: ", Advice::command("maintenance off")],
            advice!["see `", Advice::inspection("jobs"), "`"],
            Advice::events(),
            Advice::explanation("job-slow"),
        ]);

        let plain = "é: agencysh maintenance off; see `agencysh jobs`; agencysh events; agencysh doc job-slow";
        assert_eq!(serde_json::json!(advice), plain);
        assert_eq!(advice.text_for(&AdviceTarget::default()), plain);
        assert_eq!(
            advice.text_for(&AdviceTarget::of_dump("d.zip", Some("7".to_owned()))),
            "é: agencysh maintenance off --endpoint URL; see `agencysh jobs --dump d.zip --at 7`; \
             agencysh events --dump d.zip; agencysh doc job-slow"
        );
    }

    #[test]
    fn a_name_that_looks_like_a_command_gets_no_target() {
        let advice = advice!["job 'agencysh rm x' has failed"];
        assert_eq!(advice.text_for(&AdviceTarget::placeholder()), advice.without_target());
    }
}
