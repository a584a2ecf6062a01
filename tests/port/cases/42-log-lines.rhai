// Finds crashes and the slowest requests in the lines of a log.

import "arangosh/fs" as fs;

let lines = [
    "2024-05-01T10:00:00Z [101] INFO {general} ready for business",
    "2024-05-01T10:00:01Z [101] DEBUG {requests} GET /_api/version 0.002",
    "2024-05-01T10:00:02Z [102] WARNING {agency} no leader for 2.5 seconds",
    "2024-05-01T10:00:03Z [101] DEBUG {requests} POST /_api/cursor 1.250",
    "2024-05-01T10:00:04Z [102] FATAL {crash} signal 11 (SIGSEGV) in thread 7",
    "2024-05-01T10:00:04Z [102] INFO {crash} frame 1 [0x00a1]: read + 12",
    "2024-05-01T10:00:04Z [102] INFO {crash} frame 2 [0x00b2]: main",
    "not a line of the log",
    "",
    "2024-05-01T10:00:05Z [101] DEBUG {requests} GET /_api/version 0.010",
];
let file = fs::join(js::list([fs::getTempPath(), "server.log"]));
fs::write(file, lines.join("\n") + "\n");

const format = js::regex(#"^(\S+)Z \[(\d+)\] (\w+) \{(\w+)\} (.*)$"#);

fn parse(line) {
    let m = js::matches(line, global::format);
    if m == js::NULL {
        return js::NULL;
    }
    let list = js::iterate(m, 6);
    let time = list[1];
    let pid = list[2];
    let level = list[3];
    let topic = list[4];
    let text = list[5];
    js::object(#{ level: level, pid: js::parse_int(pid), text: text, time: js::split(time, "T")[1], topic: topic })
}

let buffer = fs::read(file);
let entries = js::split(buffer, "\n").map(parse).filter(js::function(|function__, e| e != js::NULL, #{ length: 1 }));
js::print_line(entries.length, entries[0].time, js::add(entries[0].pid, 1));

const counts = js::object();
for entry in entries {
    let level = js::property(entry, "level");
    if !js::truthy(counts[level]) {
        counts[level] = 0;
    }
    counts[level] = js::increment(counts[level]);
}
js::print_line(counts);

let crash = ();
for i in 0..entries.length {
    let e = entries[i];
    if e.level == "FATAL" {
        let signal = js::matches(e.text, js::regex(#"signal (\d+) \((\w+)\)"#));
        crash = js::object(#{ frames: [], name: signal[2], number: js::number(signal[1]), pid: e.pid });
    } else if crash != () && e.topic == "crash" && js::identical(e.pid, crash.pid) {
        crash.frames.push(
            js::replace(
                js::replace(e.text, js::regex(#"^frame \d+ \[0x[0-9a-f]+\]: "#), ""),
                js::regex(#" \+ \d+$"#),
                ""
            )
        );
    }
}
js::print_line(crash.name, crash.number, crash.frames.join(" < "));

let requests = entries.filter(js::function(|function__, e| e.topic == "requests", #{ length: 1 }))
    .map(js::function(|function__, e| {
        let parts = js::split(e.text, " ");
        js::object(#{ method: parts[0], path: parts[1], seconds: js::parse_float(parts[2]) })
    }, #{ length: 1 }));
const perPath = js::object();
for r in requests {
    let key = `${js::text(r.method)} ${js::text(r.path)}`;
    let p = if js::truthy(perPath[key]) {
        perPath[key]
    } else {
        js::set_member(perPath, key, #{ count: 0, longest: 0, sum: 0 })
    };
    p.count = js::increment(p.count);
    js::append_member(p, "sum", p.sum, r.seconds);
    p.longest = js::max(js::property(p, "longest"), r.seconds);
}
for key in js::keys(perPath)
    .sort(
        js::function(
            |function__, a, b| js::sub(js::property(perPath[b], "sum"), js::property(perPath[a], "sum")),
            #{ length: 2 }
        )
    ) {
    let parts = perPath[key];
    let count = js::property(parts, "count");
    let longest = js::property(parts, "longest");
    let sum = js::property(parts, "sum");
    print(`${key.padEnd(20)} ${js::text(count)} ${js::mul(js::div(sum, count), 1000).toFixed(0).padStart(5)} ms, `
        + `at most ${js::mul(longest, 1000).toFixed(1)}`);
}
const quiet = js::regex(#"(^|\W)(INFO|DEBUG)\W"#);
print(
    js::split(buffer, "\n")
        .filter(js::function(|function__, line| if line != "" { !quiet.test(line) } else { line }, #{ length: 1 })).length
);
