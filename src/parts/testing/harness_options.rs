//! Command-line options of Rust's test programs.

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct HarnessOptions {
    filters: Vec<String>,
    skips: Vec<String>,
    exact: bool,
    /// Selects no tests, because none is marked as ignored in advance.
    only_ignored: bool,
    pub(super) list: bool,
    pub(super) terse: bool,
    pub(super) show_output: bool,
    pub(super) threads: Option<usize>,
}

/// A command line that the test program does not accept.
#[derive(Debug, thiserror::Error)]
pub(super) enum HarnessOptionError {
    #[error("unknown option '{0}'")]
    Unknown(String),
    #[error("{0} needs a value")]
    NoValue(String),
    #[error("--test-threads {0}: not a number of threads")]
    InvalidThreads(String),
}

impl HarnessOptions {
    pub(super) fn parse(arguments: impl IntoIterator<Item = String>) -> Result<Self, HarnessOptionError> {
        let mut options = Self::default();
        let mut arguments = arguments.into_iter();
        while let Some(argument) = arguments.next() {
            let (name, value) = match argument.split_once('=') {
                Some((name, value)) if argument.starts_with("--") => (name.to_owned(), Some(value.to_owned())),
                _ => (argument, None),
            };
            // Consumes the next argument, unless the option has the form `--name=value`.
            let mut value = || {
                let value = value.clone().or_else(|| arguments.next());
                value.ok_or_else(|| HarnessOptionError::NoValue(name.clone()))
            };

            match name.as_str() {
                "--exact" => options.exact = true,
                "--list" => options.list = true,
                "--ignored" => options.only_ignored = true,
                "--nocapture" | "--no-capture" | "--show-output" => options.show_output = true,
                "--quiet" | "-q" | "--include-ignored" | "--test" => {}
                "--skip" => options.skips.push(value()?),
                "--format" => options.terse = value()? == "terse",
                // These have no effect, but their values must not be taken for filters.
                "--color" | "-Z" => drop(value()?),
                "--test-threads" => {
                    let text = value()?;
                    let threads = text.parse().ok().filter(|threads| *threads > 0);
                    options.threads = Some(threads.ok_or(HarnessOptionError::InvalidThreads(text))?);
                }
                _ if name.starts_with('-') => return Err(HarnessOptionError::Unknown(name)),
                _ => options.filters.push(name),
            }
        }

        Ok(options)
    }

    pub(super) fn selects(&self, name: &str) -> bool {
        let matches = |filter: &String| self.matches(name, filter);
        !self.only_ignored
            && (self.filters.is_empty() || self.filters.iter().any(matches))
            && !self.skips.iter().any(matches)
    }

    /// The filters that are whole names, unless other options reject them.
    pub(super) fn exact_names(&self) -> impl Iterator<Item = &String> {
        self.filters.iter().filter(|name| self.exact && self.selects(name))
    }

    /// Returns whether the file with this name may have a selected test. Other files need not be loaded.
    pub(super) fn may_select_from(&self, file: &str) -> bool {
        let is_in_file = |filter: &String| is_file_or_its_test(filter, file);
        let is_wanted = !self.exact || self.filters.is_empty() || self.filters.iter().any(is_in_file);
        !self.only_ignored && is_wanted && !self.skips.iter().any(|skip| self.matches(file, skip))
    }

    fn matches(&self, name: &str, filter: &str) -> bool {
        if self.exact {
            let case = name.strip_prefix(filter);
            is_file_or_its_test(name, filter)
                || case.is_some_and(|case| agencysh_testing::function_of_case(case) == Some(""))
        } else {
            name.contains(filter)
        }
    }
}

/// Returns whether `name` equals `file`, or is the name of a test in it.
fn is_file_or_its_test(name: &str, file: &str) -> bool {
    name.strip_prefix(file)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(words: &[&str]) -> Result<HarnessOptions, HarnessOptionError> {
        HarnessOptions::parse(words.iter().map(ToString::to_string))
    }

    #[test]
    fn filters_select_tests_as_in_rust() {
        for (words, wanted) in [
            (&[][..], [true, true, true]),
            (&["one"], [true, true, false]),
            (&["one", "two"], [true, true, true]),
            (&["--exact", "a::one"], [true, false, false]),
            (&["--skip", "one"], [false, false, true]),
            (
                &["one", "--skip=more", "--nocapture", "--test-threads=2"],
                [true, false, false],
            ),
            (&["--ignored"], [false, false, false]),
            (&["--include-ignored", "-q", "--color", "never"], [true, true, true]),
        ] {
            let options = parse(words).unwrap();
            assert_eq!(
                ["a::one", "a::one_more", "a::two"].map(|name| options.selects(name)),
                wanted
            );
        }
    }

    #[test]
    fn unknown_words_are_reported() {
        for (words, error) in [
            (&["--fast"][..], "unknown option '--fast'"),
            (&["--skip"], "--skip needs a value"),
            (&["--test-threads", "0"], "--test-threads 0: not a number of threads"),
        ] {
            assert_eq!(parse(words).unwrap_err().to_string(), error);
        }
    }
}
