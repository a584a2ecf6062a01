//! The built-in functions for servers: `agency`, `arango`, `cluster`, `doctor`, `dump` and `model`.

#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

pub mod agency;
pub mod arango;
pub mod cluster;
pub mod doctor;
pub mod dump;
pub mod model;
pub mod response;
pub mod transport;
