//! The addresses of servers in the *copy* of a cluster, which is an agency that was started from its dump.
//!
//! The tree of a dump names the original servers, and they may still be running. Any client that finds a server in the
//! copy would reach them, so the copy has their addresses below `.copy.invalid`. No name below `.invalid` resolves
//! (RFC 6761). The original address can be recovered from either of two forms:
//!
//! | Original | In the copy |
//! |---|---|
//! | a host name or an IPv4 address: `ssl://db1:8530` | `ssl://db1.copy.invalid:8530` |
//! | anything else: `ssl://[::1]:8530` | `ssl://HEX.hex.copy.invalid:8530`, where `HEX` encodes the whole address |
//!
//! The copy also has another cluster id, so that its undo files do not apply to the original.

use serde_json::{Map, Value};

use crate::paths;

const SUFFIX: &str = ".copy.invalid";

/// The label between an encoded address and the suffix.
const HEX_LABEL: &str = ".hex";

/// The lists of servers, each with the attributes of its entries that are addresses.
const ADDRESSES: [(&str, [&str; 2]); 2] = [
    (paths::REGISTERED_SERVERS, ["endpoint", "advertisedEndpoint"]),
    (paths::HEALTH, ["Endpoint", "AdvertisedEndpoint"]),
];

/// Makes the id of the cluster in a tree that of a copy, unless it is one.
pub fn mark_cluster_id(root: &mut Map<String, Value>) {
    const MARK: &str = "-copy";

    let id = root.get_mut("arango").and_then(|tree| tree.get_mut("Cluster"));
    if let Some(Value::String(id)) = id
        && !id.ends_with(MARK)
    {
        id.push_str(MARK);
    }
}

/// Moves the addresses of all DB-servers and coordinators in a tree below `.copy.invalid`, unless they are there.
pub fn move_addresses(root: &mut Map<String, Value>) {
    for (list, attributes) in ADDRESSES {
        let mut keys = list.split('/').skip(1);
        let Some(servers) = keys.try_fold(&mut *root, |parent, key| parent.get_mut(key)?.as_object_mut()) else {
            continue;
        };

        for server in servers.values_mut() {
            for attribute in attributes {
                // An empty string stands for no address.
                if let Some(Value::String(address)) = server.get_mut(attribute)
                    && !address.is_empty()
                    && !is_moved(address)
                {
                    *address = moved(address);
                }
            }
        }
    }
}

/// Returns whether a host is below `.copy.invalid`.
pub fn is_moved_host(host: &str) -> bool {
    host.trim_end_matches('.').to_ascii_lowercase().ends_with(SUFFIX)
}

/// Returns whether an endpoint, or the base URL of a server, is below `.copy.invalid`.
pub fn is_moved(address: &str) -> bool {
    let Address { host, .. } = Address::split(address);
    is_host_name(host) && is_moved_host(host)
}

/// Returns the address that a server has in the original cluster. This is for messages, and not for requests.
pub fn original_address(address: &str) -> String {
    let Address { scheme, host, port } = Address::split(address);
    let Some(host) = host.strip_suffix(SUFFIX) else {
        return address.to_owned();
    };

    let decoded = host.strip_suffix(HEX_LABEL).and_then(|digits| hex::decode(digits).ok());
    match decoded.and_then(|bytes| String::from_utf8(bytes).ok()) {
        Some(original) => original,
        None => format!("{scheme}{host}{port}"),
    }
}

fn moved(address: &str) -> String {
    let Address { scheme, host, port } = Address::split(address);
    let is_unix = scheme.to_ascii_lowercase().contains("unix");
    if !is_unix && is_host_name(host) && !host.ends_with(HEX_LABEL) {
        return format!("{scheme}{host}{SUFFIX}{port}");
    }

    // The scheme and the port are repeated only for the sake of readers and clients.
    let digits = hex::encode(address);
    if is_unix {
        format!("tcp://{digits}{HEX_LABEL}{SUFFIX}")
    } else {
        format!("{scheme}{digits}{HEX_LABEL}{SUFFIX}{port}")
    }
}

fn is_host_name(host: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    host.split('.')
        .all(|label| !label.is_empty() && label.bytes().all(is_allowed))
}

/// Any string in three parts, whose concatenation is that string.
struct Address<'a> {
    /// Such as `tcp://`, or empty.
    scheme: &'a str,
    /// All that is between the other two.
    host: &'a str,
    /// Such as `:8529`, or empty.
    port: &'a str,
}

impl<'a> Address<'a> {
    fn split(address: &'a str) -> Self {
        let is_scheme = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'+');
        let (scheme, rest) = match address.split_once("://") {
            Some((name, _)) if is_scheme(name) => address.split_at(name.len() + "://".len()),
            _ => ("", address),
        };
        let (host, port) = match rest.rsplit_once(':') {
            Some((host, digits)) if digits.bytes().all(|byte| byte.is_ascii_digit()) => rest.split_at(host.len()),
            _ => (rest, ""),
        };
        Self { scheme, host, port }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_address_is_moved_and_can_be_recovered() {
        assert_eq!(moved("ssl://db1:8530"), "ssl://db1.copy.invalid:8530");
        assert_eq!(moved("tcp://10.0.0.1"), "tcp://10.0.0.1.copy.invalid");
        assert_eq!(moved("ssl://:1"), "ssl://73736c3a2f2f3a31.hex.copy.invalid:1");

        for address in [
            "tcp://DB1.example.com:8530",
            "http+ssl://[::1]:8530",
            "tcp://[fe80::1]",
            "unix:///tmp/arangod.sock",
            "unix://socket",
            "unix:///tmp/a.copy.invalid",
            "tcp://:8530",
            "tcp://",
            "db1:8530",
            "tcp://db1.:8530",
            "tcp://61.hex:1",
            "tcp://other.invalid:1",
            "https://user:password@proxy/graphs",
            "tcp://db1/a.copy.invalid:1",
            "db1/ü://x",
        ] {
            let copy = moved(address);
            assert!(!is_moved(address) && is_moved(&copy), "{address}: {copy}");
            assert_eq!(original_address(&copy), address);
        }
    }

    #[test]
    fn only_addresses_are_moved_and_only_once() {
        let tree = |host: &str| {
            let address = format!("tcp://{host}:1");
            json!({"arango": {
                "Current": {"ServersRegistered": {
                    "Version": 1,
                    "CRDN-a": {"endpoint": address, "advertisedEndpoint": address, "host": "db1"},
                    "PRMR-a": {"endpoint": 7, "advertisedEndpoint": ""},
                }},
                "Supervision": {"Health": {
                    "CRDN-a": {"Endpoint": address, "AdvertisedEndpoint": address, "Host": "db1"},
                }},
                "Other": {"endpoint": "tcp://db1:1"},
            }})
        };

        let mut root = tree("db1");
        for _ in 0..2 {
            move_addresses(root.as_object_mut().unwrap());
            assert_eq!(root, tree("db1.copy.invalid"));
        }
    }
}
