//! agencysh search: finds a string in keys and values.

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;

fn command() {
    #{
        about: "Find a string in the keys and values of the agency",
        details: "The search ignores case, prints each matching path with its value, and \
                  does not look below a matching key. A dump file, or `-` for stdin, may follow.",
        arguments: [
            #{
                name: "text",
                help: "Text such as the id of a server, a shard or a job, then optionally a path to search below",
                required: true,
                repeated: true,
            },
        ],
        options: [
            #{ name: "dump", short: "d", help: "Search this dump instead of a live agency", value: "FILE" },
            #{ name: "at", help: "Read the dump as of this log index or time in UTC", value: "TIME|INDEX" },
        ],
        examples: ["PRMR-1", "s1000234 Plan", "9001 dump.json"],
        exit_codes: #{
            "0": "found",
            "1": "not found",
            "2": "the dump cannot be read",
            "3": "no server, or no leader: the values may be stale",
        },
    }
}

fn main(args) {
    let text = args.text.shift();
    let read = model::read_paths(args.text, #{ dump: args.dump, at: args.at });
    let paths = read.paths;
    let tree = read.tree;

    let rows = [];
    for path in paths {
        let entry = paths::find(tree, path);
        if !entry.exists { continue; }

        let absolute = paths::absolute(path);
        let start = paths::segments(absolute).map(|segment| "/" + segment).join("");
        rows += find_matches(start, entry.value, text.to_lower());
    }

    output::show(rows, rows.map(|row| `${row.path}: ${abbreviated_json(row.value)}`));
    if read.gap != () {
        term::note(read.gap);
        return 3;
    }
    if rows.is_empty() { 1 } else { 0 }
}

/// Returns `path` and `value` of each key or scalar in a value that contains `text`, which must be in lower case.
fn find_matches(path, value, text) {
    let matches = [];
    if type_of(value) == "map" {
        for key in value.keys() {
            let inner = `${path}/${key}`;
            let item = value[key];
            if key.to_lower().contains(text) {
                matches.push(#{ path: inner, value: item });
            } else if may_contain(item, text) {
                matches += find_matches(inner, item, text);
            }
        }
    } else if type_of(value) == "array" {
        for index in 0..value.len() {
            let item = value[index];
            if may_contain(item, text) { matches += find_matches(`${path}/${index}`, item, text); }
        }
    } else if `${value}`.to_lower().contains(text) {
        matches.push(#{ path: path, value: value });
    }
    matches
}

/// Fast check that skips most of a large tree.
fn may_contain(value, text) {
    // The JSON of the value has quotes and control characters escaped, so the text needs that form, too.
    let escaped = json::stringify(text);
    json::stringify(value).to_lower().contains(escaped.sub_string(1, escaped.len - 2))
}

fn abbreviated_json(value) {
    const MAX_CHARS = 200;

    let text = json::stringify(value);
    if text.len > MAX_CHARS { text.sub_string(0, MAX_CHARS) + "…" } else { text }
}

exit(main(env::parse(command())));
