//! A running `agencysh ui`, and a dump for it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use serde_json::{Value, json};

use crate::program::{Folder, binary, pid_of};

/// A name that would add an image to the page if it were not escaped.
pub const MARKUP: &str = "<img src=x onerror=alert(1)>";

/// A running `agencysh ui`.
pub struct RunningPage {
    program: Child,
    pub address: String,
}

impl RunningPage {
    pub fn start(args: &[&str]) -> Self {
        let mut program = Command::new(binary())
            .args(["ui", "--no-open"])
            .args(args)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let mut url = String::new();
        BufReader::new(program.stdout.take().unwrap())
            .read_line(&mut url)
            .unwrap();
        let address = url
            .trim_end()
            .trim_start_matches("http://")
            .trim_end_matches('/')
            .to_owned();
        Self { program, address }
    }

    pub fn signal(&self, signal: Signal) {
        kill(pid_of(&self.program), signal).unwrap();
    }

    pub fn send(&self, target: &str, host: &str) -> TcpStream {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(
            stream,
            "GET {target} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n"
        )
        .unwrap();
        stream
    }

    pub fn get(&self, target: &str, host: &str) -> String {
        let mut response = String::new();
        self.send(target, host).read_to_string(&mut response).unwrap();
        response
    }
}

impl Drop for RunningPage {
    fn drop(&mut self) {
        let _ = self.program.kill();
        let _ = self.program.wait();
    }
}

/// A valid entry of a collection in the Plan.
pub fn planned(id: u32, name: &str, factor: usize, shards: &Value) -> Value {
    json!({
        "id": id.to_string(), "name": name, "type": 2, "replicationFactor": factor, "shards": shards,
        "numberOfShards": shards.as_object().unwrap().len(), "shardKeys": ["_key"], "shardingStrategy": "hash",
        "indexes": [{ "id": "0", "type": "primary", "fields": ["_key"] }],
    })
}

/// A cluster with two shards; the second one lost its follower in the last log entry. Names contain markup.
pub fn dump(folder: &Folder) -> String {
    let shards = json!({ "s1": ["PRMR-1", "PRMR-2"], "s2": ["PRMR-2", "PRMR-1"] });
    let collection = planned(7, MARKUP, 2, &shards);
    let tree = json!({
        "Plan": {
            "DBServers": { "PRMR-1": "none", "PRMR-2": "none" }, "Databases": { "shop": {} },
            "Collections": { "shop": { "7": collection } }, "Version": 1, "__proto__": "</script><b>",
        },
        "Target": {}, "Sync": {}, "InitDone": true,
        "Current": { "Collections": { "shop": { "7": {
            "s1": { "servers": ["PRMR-1", "PRMR-2"] }, "s2": { "servers": ["PRMR-2", "PRMR-1"] },
        } } } },
        "Supervision": { "Health": {
            "PRMR-1": { "Status": "GOOD", "ShortName": "DBServer0001" },
            "PRMR-2": { "Status": "GOOD", "ShortName": "\u{202e}DBServer0002" },
        } },
    });

    let mut latest = tree.clone();
    latest["Current"]["Collections"]["shop"]["7"]["s2"]["servers"] = json!(["PRMR-2"]);
    let servers = "/arango/Current/Collections/shop/7/s2/servers";
    let log = json!([
        { "_key": "1", "term": 1, "epoch_millis": 1_700_000_000_000_i64, "request": { "/arango": tree } },
        {
            "_key": "2", "term": 1, "epoch_millis": 1_700_000_060_000_i64, "clientId": "PRMR-2:abc",
            "request": { servers: ["PRMR-2"] },
        },
    ]);
    folder.file(
        "dump.json",
        json!({ "log": log, "agency": { "arango": latest } }).to_string(),
    )
}
