//! Objects, with their properties, methods, prototypes and classes. Start reading with `object`.

pub mod class;
pub mod constructors;
pub(crate) mod handles;
pub(crate) mod inheritance;
pub mod members;
pub(crate) mod methods;
pub(crate) mod object;
pub(crate) mod object_registry;
pub(crate) mod ordered_map;
pub(crate) mod parts;
pub mod private_members;
pub(crate) mod properties;
pub(crate) mod prototypes;
