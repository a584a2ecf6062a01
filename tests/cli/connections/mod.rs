//! How the program reaches servers, and which ones it trusts.

mod access;
mod networks;
mod tls;
mod trust;
