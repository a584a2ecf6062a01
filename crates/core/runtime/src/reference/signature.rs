//! The signature of a documented function.

use std::fmt;

/// A signature as a script author types it, such as `fs::read(path: string) -> string`, and its parts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Signature {
    text: String,
    /// The part before the parameters, such as `fs::read` or `agency.get`.
    pub callee: String,
    /// The parameters, without the receiver of a method.
    pub parameters: Vec<Parameter>,
    /// The type of the result, such as `string | ()`, if it is documented.
    pub result: Option<String>,
}

impl Signature {
    /// Splits a signature into its parts. Accepts any text, because the comments of scripts are read, too.
    pub fn parse(text: &str) -> Self {
        let (callee, rest) = text.split_once('(').unwrap_or((text, ""));
        // The last parenthesis need not end the parameters: the result may be `()`.
        let (list, result) = match rest.rsplit_once(") -> ") {
            Some((list, result)) => (list, Some(result)),
            None => (rest.rsplit_once(')').map_or(rest, |(list, _)| list), None),
        };
        let parameters = list.split(", ").filter(|parameter| !parameter.is_empty());

        Self {
            text: text.to_owned(),
            callee: callee.to_owned(),
            parameters: parameters.map(Parameter::parse).collect(),
            result: result.map(str::to_owned),
        }
    }

    /// The signature of a function that a script defines, which has no types.
    pub fn of_script_function(callee: &str, parameters: &[String]) -> Self {
        Self::parse(&format!("{callee}({})", parameters.join(", ")))
    }

    /// Returns the signature as it is written.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns whether the documentation has no signature.
    pub fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Returns the value before the dot of a method, such as `agency`.
    pub fn receiver(&self) -> Option<&str> {
        self.callee.split_once('.').map(|(receiver, _)| receiver)
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(&self.text)
    }
}

/// A parameter in a [`Signature`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parameter {
    /// As it is written, such as `timeout?: integer | float`.
    pub label: String,
    /// Such as `timeout`.
    pub name: String,
    /// Such as `integer | float`, if it is documented.
    pub types: Option<String>,
}

impl Parameter {
    fn parse(label: &str) -> Self {
        let name = label.split([':', '?']).next().unwrap_or(label);
        Self {
            label: label.to_owned(),
            name: name.to_owned(),
            types: label.split_once(": ").map(|(_, types)| types.to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_unit_type_does_not_end_the_parameters() {
        let signature = Signature::parse("agency.set(path: string, ttl?: integer | ()) -> ()");

        let parameters = signature.parameters.iter();
        let parameters: Vec<_> = parameters.map(|each| (&*each.name, each.types.as_deref())).collect();
        assert_eq!(parameters, [("path", Some("string")), ("ttl", Some("integer | ()"))]);
        assert_eq!(signature.receiver(), Some("agency"));
        assert_eq!(signature.result.as_deref(), Some("()"));
    }

    #[test]
    fn parameters_and_result_are_optional() {
        assert_eq!(Signature::parse("log::flush() -> ()").parameters, []);
        assert_eq!(Signature::parse("twice(x)").result, None);
        assert_eq!(Signature::parse(""), Signature::default());
    }
}
