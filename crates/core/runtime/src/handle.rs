//! Type information for handles, such as servers and replicated logs. A higher crate defines their types.

use std::any::TypeId;
use std::sync::OnceLock;

use rhai::Dynamic;

/// The table is a static because it is the same for all hosts, and values are also printed outside a run.
static TYPES: OnceLock<&[HandleType]> = OnceLock::new();

/// A type of opaque script values with constant properties and with methods.
#[derive(Debug)]
pub struct HandleType {
    /// The result of `type_of`, such as `Server`.
    pub name: &'static str,
    /// The type in a message, such as "a server".
    pub noun: &'static str,
    /// The Rust type.
    pub id: TypeId,
    /// The module of the standard library that implements some of its methods in Rhai.
    pub module: Option<&'static str>,
    /// The names of its properties.
    pub properties: &'static [&'static str],
    /// The property that represents a handle in JSON, and that a script uses as the key of a map.
    pub key_property: Option<&'static str>,
    /// Names that are often taken for members, each with the expression that has their value.
    pub alternatives: &'static [(&'static str, &'static str)],
    /// The remedy for any unknown member, if a similar name would not help.
    pub usage: Option<&'static str>,
    /// The name and the number of arguments of each overload of its methods in Rust.
    ///
    /// [`Catalogue::methods`](crate::library::Catalogue::methods) adds those of its module.
    pub built_in_methods: Vec<(&'static str, usize)>,
    /// Returns the text with which a value of this type is printed.
    pub label: fn(&Dynamic) -> Option<String>,
    /// Returns whether two values of this type refer to the same thing; false if that cannot be found out.
    pub is_same: fn(&Dynamic, &Dynamic) -> bool,
    /// Returns the [`Self::key_property`] of a value of this type, if it is known.
    pub key: fn(&Dynamic) -> Option<Dynamic>,
}

impl PartialEq for HandleType {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl Eq for HandleType {}

impl HandleType {
    /// Sets the types of all handles. Later calls are ignored.
    pub fn declare(types: &'static [Self]) {
        TYPES.get_or_init(|| types);
    }

    pub(crate) fn all() -> impl Iterator<Item = &'static Self> {
        TYPES.get().copied().into_iter().flatten()
    }

    /// Returns the type of a value that is a handle.
    pub fn of(value: &Dynamic) -> Option<&'static Self> {
        // A variable that a closure has captured may be locked.
        Self::with_id(Dynamic::type_id(&*value.read_lock::<Dynamic>()?))
    }

    pub(crate) fn with_id(id: TypeId) -> Option<&'static Self> {
        Self::all().find(|handle| handle.id == id)
    }
}

/// Returns the text with which a handle is printed; `None` for other values.
pub fn label(value: &Dynamic) -> Option<String> {
    (HandleType::of(value)?.label)(value)
}

/// Returns the id or the name that represents a handle in JSON; `None` if it has none, and for other values.
pub fn key(value: &Dynamic) -> Option<Dynamic> {
    (HandleType::of(value)?.key)(value)
}
