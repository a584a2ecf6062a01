//! What a Rust type implements in order to be a handle in scripts. [`crate::handle`] lists these types.

use agencysh_cluster::Cluster;
use agencysh_runtime::prelude::*;

/// The members of a type of handles, apart from its methods. `HandleType` explains the fields.
#[derive(Clone, Copy)]
pub(crate) struct HandleDeclaration {
    pub(crate) name: &'static str,
    pub(crate) noun: &'static str,
    pub(crate) module: Option<&'static str>,
    pub(crate) properties: &'static [&'static str],
    /// The properties that only its methods in Rhai use.
    pub(crate) private_properties: &'static [&'static str],
    pub(crate) key_property: Option<&'static str>,
    pub(crate) alternatives: &'static [(&'static str, &'static str)],
    pub(crate) usage: Option<&'static str>,
}

impl HandleDeclaration {
    /// Declares a type that has only built-in methods.
    pub(crate) const fn new(name: &'static str, noun: &'static str) -> Self {
        Self {
            name,
            noun,
            module: None,
            properties: &[],
            private_properties: &[],
            key_property: None,
            alternatives: &[],
            usage: None,
        }
    }
}

/// A Rust type that scripts see as a handle.
pub(crate) trait Handle: Clone + Send + Sync + 'static {
    const DECLARATION: HandleDeclaration;

    /// The text that `print` shows in brackets.
    fn label(&self) -> String;

    /// The result of `to_string`.
    fn text(&self) -> String {
        self.label()
    }

    /// The result of `to_debug`.
    fn debug_text(&self) -> String {
        self.label()
    }

    /// The value of a property; `None` if it has no such property.
    fn property(&self, _name: &str) -> Result<Option<Dynamic>> {
        Ok(None)
    }

    /// Returns whether both handles refer to the same thing.
    fn is_same(&self, other: &Self) -> Result<bool>;

    /// Returns the same thing as reached through another handle of its cluster, and so with the limits of another run.
    fn through(&self, cluster: &Cluster) -> Result<Self>;

    /// The value of the key property, if it is known.
    fn key(&self) -> Option<Dynamic> {
        let key = self.property(Self::DECLARATION.key_property?).ok()?;
        key.filter(|key| !key.is_unit())
    }

    /// Returns whether the handle equals any of these strings.
    fn has_any_name(&self, names: &[&str]) -> Result<bool> {
        Ok(self.key().is_some_and(|key| names.contains(&key.to_string().as_str())))
    }
}
