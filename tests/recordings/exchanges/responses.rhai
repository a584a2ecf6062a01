//! Normalizes responses, so that those of different clusters can be compared and merged.

// Stands for a value that has differed between recordings.
const ANY = "<any>";

// Of these members and headers, only the type counts.
const MASKED = [
    "errorMessage", "message", "warning", "_rev", "_oldRev", "etag", "globallyUniqueId", "executionTime",
    "peakMemoryUsage", "httpRequests", "selectivityEstimate", "figures", "Host", "host", "Version", "versionString",
    "physicalMemory", "numberOfCores", "currentVersion", "LastAckedTime", "x-arango-async-id",
];

// Longer values are cut off in the description of a difference.
const MAX_SHOWN_CHARS = 80;

/// Returns the value at a path such as `result/0/id`. Unlike `json::get`, it tells null from a missing value.
fn pick(value, path) {
    for key in path.split("/").filter(|key| key != "") {
        if type_of(value) == "map" && key in value {
            value = value[key];
        } else if type_of(value) == "array" && regex::is_match(key, `^\d+$`) && parse_int(key) < value.len() {
            value = value[parse_int(key)];
        } else {
            return "<absent>";
        }
    }
    value
}

/// Replaces what differs from run to run by placeholders. `rules` has `mask`, `exact`, `sort` and `has_log_indexes`.
fn normalize(value, rules) {
    switch type_of(value) {
        "string" if !rules.exact => normalize_text(value),
        "array" => normalize_array(value, rules),
        "map" => normalize_map(value, rules),
        _ => value,
    }
}

private fn normalize_text(text) {
    if !regex::is_match(text, `\d`) { return text; }

    text = regex::replace(text, `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`, "<uuid>");
    text = regex::replace(text, `\d{4}-\d\d-\d\dT[\d:.]+Z`, "<time>");
    text = regex::replace(text, `(127\.0\.0\.1|simulated\.invalid):\d+`, "<address>");
    text = regex::replace(text, `(DBServer|Coordinator)\d{4}`, "$1<n>");
    text = regex::replace(text, `^(s|idx_)[1-9]\d*($|/)`, "$1<n>$2");
    text.split("/").map(|part| regex::replace(part, `^[1-9]\d*$`, "<n>")).join("/")
}

private fn normalize_array(items, rules) {
    let result = [];
    for item in items { result.push(normalize(item, rules)); }
    if !rules.sort { return result; }

    let texts = [];
    for item in result { texts.push(json::stringify([pick(item, "name"), item])); }
    texts.sort();
    texts.map(|text| json::parse(text)[1])
}

/// Keys that become equal are told apart by primes, in the order of their values.
private fn normalize_map(members, rules) {
    let texts = [];
    for key in members.keys() {
        texts.push(json::stringify([normalize(key, rules), normalize_member(key, members[key], rules)]));
    }
    texts.sort();

    let result = #{};
    for text in texts {
        let member = json::parse(text);
        let key = member[0];
        while key in result { key += "'"; }
        result[key] = member[1];
    }
    result
}

private fn normalize_member(name, value, rules) {
    if name in global::MASKED || name in rules.mask { return type_placeholder(value); }

    if rules.has_log_indexes && name in ["results", "body"] && type_of(value) == "array" {
        value = value.map(|item| if type_of(item) == "i64" && item > 0 { "<index>" } else { item });
    }
    normalize(value, rules)
}

private fn type_placeholder(value) {
    switch type_of(value) {
        "string" => "<str>",
        "array" => "<list>",
        "map" => "<dict>",
        "bool" => "<bool>",
        "()" => "<null>",
        _ => "<number>",
    }
}

/// Returns the status and the error number, such as `404/1203`.
fn outcome(response) {
    let number = json::get(response, ["body", "errorNum"]);
    if number == () { `${response.status}` } else { `${response.status}/${number}` }
}

/// Describes in one line how a response differs from the recorded one. The result is empty if they agree.
fn difference(recorded, actual) {
    if outcome(recorded) != outcome(actual) { return `${outcome(actual)} instead of ${outcome(recorded)}`; }
    differences_at("", recorded, actual).join("; ")
}

private fn differences_at(path, recorded, actual) {
    if recorded == global::ANY || json::equal(recorded, actual) { return []; }

    let found = [];
    if are_maps(recorded, actual) {
        for key in (recorded + actual).keys() {
            if key !in recorded {
                found.push(`${path}/${key} is extra`);
            } else if key in actual {
                found += differences_at(`${path}/${key}`, recorded[key], actual[key]);
            } else if recorded[key] != global::ANY {
                found.push(`${path}/${key} is missing`);
            }
        }
    } else if are_arrays_of_one_length(recorded, actual) {
        for (item, index) in recorded { found += differences_at(`${path}/${index}`, item, actual[index]); }
    } else {
        found.push(`${path} is ${show(actual)} instead of ${show(recorded)}`);
    }
    found
}

/// Returns what two recordings have in common, with `<any>` where they differ.
fn merge(recorded, actual) {
    if are_maps(recorded, actual) {
        for key in (recorded + actual).keys() {
            let is_in_both = key in recorded && key in actual;
            recorded[key] = if is_in_both { merge(recorded[key], actual[key]) } else { global::ANY };
        }
    } else if are_arrays_of_one_length(recorded, actual) {
        for (item, index) in actual { recorded[index] = merge(recorded[index], item); }
    } else if !json::equal(recorded, actual) {
        return global::ANY;
    }
    recorded
}

private fn are_maps(a, b) { type_of(a) == "map" && type_of(b) == "map" }

private fn are_arrays_of_one_length(a, b) { type_of(a) == "array" && type_of(b) == "array" && a.len() == b.len() }

private fn show(value) {
    let text = json::stringify(value);
    if text.len() > global::MAX_SHOWN_CHARS { text.sub_string(0, global::MAX_SHOWN_CHARS) + "…" } else { text }
}
