//! How the program reaches servers, and which ones it trusts.

mod access;
mod five_rules;
mod networks;
mod requests;
mod rules;
mod settings;
mod slips;
mod stale;
mod targets;
mod tls;
mod trust;
