//! The module `semver` of arangosh: compares versions as Semantic Versioning defines it.
//!
//! A range has alternatives, separated by `||`. Each is `A - B`, or comparators such as `>=3.11.2`, `3.12.x`, `~3.11`
//! and `^3.4.0`, all of which must hold. Functions throw a TypeError for an invalid version unless they say otherwise.
//! A version is a string, or a result of `parse`.
//!
//! ```rhai
//! import "arangosh/semver" as semver;
//! assert(semver::satisfies("3.11.4", "3.6.0 - 3.12.99"));
//! assert(semver::lt("3.12.0-devel", "3.12.0"));
//! ```

// Operator, three numbers that may be wildcards or missing, pre-release, build.
const PATTERN = `^(<=|>=|<|>|=|~>?|\^)?v?(\d+|[xX*])(?:\.(\d+|[xX*]))?(?:\.(\d+|[xX*]))?(?:-([\w.-]+))?(?:\+[\w.-]+)?$`;

export const SemVer = js::class("SemVer", #{
    constructor: |version| { js::assign(this, members_of(version)); },
    compare: |other| ordering(require_version(this), require_version(other)),
    format: || this.version,
    toString: || this.version,
});

/// Returns `major`, `minor`, `patch`, `prerelease`, `build`, `version` and `raw` of a version; null if it is invalid.
///
/// `semver::parse(version: any) -> Object`
fn parse(version) { if parse_version(version) == () { js::NULL } else { js::construct(global::SemVer, version) } }

/// Parses the first one to three numbers in a string as a version; null if there is no number.
///
/// `semver::coerce(text: any) -> Object`
fn coerce(text) {
    if js::instance_of(text, global::SemVer) {
        return text;
    }

    let groups = js::regex(`(\d+)(?:\.(\d+))?(?:\.(\d+))?`).exec(js::text(text));
    if js::truthy(groups) { parse(`${groups[1]}.${groups[2] ?? 0}.${groups[3] ?? 0}`) } else { js::NULL }
}

/// Like `valid`, but ignores any leading `=` and `v`.
///
/// `semver::clean(version: string) -> string`
fn clean(version) { valid(js::replace(js::trim(version), js::regex("^[=v]+"), "")) }

/// Returns the identifiers of a pre-release; null for a release or an invalid version.
///
/// `semver::prerelease(version: any) -> List`
fn prerelease(version) {
    let identifiers = parse_version(version)?.prerelease ?? [];
    if identifiers.is_empty() { js::NULL } else { js::list(identifiers) }
}

/// Returns a version without a leading `v` and without its build; null if it is invalid.
///
/// `semver::valid(version: any) -> string`
fn valid(version) {
    let parsed = parse_version(version);
    if parsed == () {
        return js::NULL;
    }
    parsed.numbers.join(".") + if parsed.prerelease.is_empty() { "" } else { "-" + parsed.prerelease.join(".") }
}

/// Returns the first number of a version.
///
/// `semver::major(version: string) -> integer`
fn major(version) { require_version(version).numbers[0] }

/// Returns the second number of a version.
///
/// `semver::minor(version: string) -> integer`
fn minor(version) { require_version(version).numbers[1] }

/// Returns the third number of a version.
///
/// `semver::patch(version: string) -> integer`
fn patch(version) { require_version(version).numbers[2] }

/// Returns -1, 0 or 1 if `a` is before, equal to or after `b`.
///
/// `semver::compare(a: string, b: string) -> integer`
fn compare(a, b) { ordering(require_version(a), require_version(b)) }

/// Like `compare`, in reverse order.
///
/// `semver::rcompare(a: string, b: string) -> integer`
fn rcompare(a, b) { compare(b, a) }

/// Returns whether two versions are equal.
///
/// `semver::eq(a: string, b: string) -> boolean`
fn eq(a, b) { compare(a, b) == 0 }

/// Returns whether two versions differ.
///
/// `semver::neq(a: string, b: string) -> boolean`
fn neq(a, b) { compare(a, b) != 0 }

/// Returns whether `a` is before `b`.
///
/// `semver::lt(a: string, b: string) -> boolean`
fn lt(a, b) { compare(a, b) < 0 }

/// Returns whether `a` is not after `b`.
///
/// `semver::lte(a: string, b: string) -> boolean`
fn lte(a, b) { compare(a, b) <= 0 }

/// Returns whether `a` is after `b`.
///
/// `semver::gt(a: string, b: string) -> boolean`
fn gt(a, b) { compare(a, b) > 0 }

/// Returns whether `a` is not before `b`.
///
/// `semver::gte(a: string, b: string) -> boolean`
fn gte(a, b) { compare(a, b) >= 0 }

/// Returns whether a version is in a range; false if either is invalid.
///
/// `semver::satisfies(version: string, range: string) -> boolean`
///
/// A pre-release is only in a range that names a pre-release of the same version.
fn satisfies(version, range) {
    let version = parse_version(version);
    let alternatives = parse_range(range);
    if version == () || alternatives == () {
        return false;
    }

    alternatives.some(|bounds| {
        let is_named = bounds.some(|bound| bound.numbers == version.numbers && !bound.prerelease.is_empty());
        (version.prerelease.is_empty() || is_named) && bounds.all(|bound| holds(bound, version))
    })
}

/// Returns whether a version is after all versions of a range.
///
/// `semver::gtr(version: string, range: string) -> boolean`
///
/// Errors: a TypeError for an invalid range.
fn gtr(version, range) { is_outside(version, range, "<") }

/// Returns whether a version is before all versions of a range.
///
/// `semver::ltr(version: string, range: string) -> boolean`
///
/// Errors: a TypeError for an invalid range.
fn ltr(version, range) { is_outside(version, range, ">") }

/// Whether the version violates, in each alternative, a bound whose operator begins with `side`.
private fn is_outside(version, range, side) {
    let version = require_version(version);
    let alternatives = parse_range(range) ?? throw js::error(`Invalid range: ${js::text(range)}`, "TypeError");
    alternatives.all(|bounds| bounds.some(|bound| bound.operator.starts_with(side) && !holds(bound, version)))
}

/// `operator`, the `numbers` before the first wildcard, and the identifiers of the `prerelease`; `()` if it is invalid.
private fn parse_comparator(text) {
    let groups = js::regex(global::PATTERN).exec(text);
    if !js::truthy(groups) {
        return;
    }

    let numbers = [];
    // Groups 2 to 4 are major, minor and patch. A wildcard and a missing group are both NaN.
    for index in 2..5 {
        if js::is_nan(groups[index]) {
            break;
        }
        numbers.push(js::number(groups[index]));
    }

    let identifiers = if groups[5] == () { [] } else { groups[5].split(".") };
    let prerelease = identifiers.map(|name| if regex::is_match(name, `^\d+$`) { js::number(name) } else { name });
    #{ operator: groups[1] ?? "=", numbers: numbers, prerelease: prerelease }
}

private fn members_of(version) {
    let parsed = require_version(version);
    let raw = js::text(version);
    #{
        build: js::trim(raw).split("+").get(1)?.split(".") ?? [],
        major: parsed.numbers[0],
        minor: parsed.numbers[1],
        patch: parsed.numbers[2],
        prerelease: parsed.prerelease,
        raw: raw,
        version: valid(version),
    }
}

/// Parses a version, which is a comparator for equality with all three numbers; `()` for anything else.
private fn parse_version(version) {
    let text = if js::instance_of(version, global::SemVer) { version.version } else { version };
    let parsed = if type_of(text) == "string" { parse_comparator(js::trim(text)) } else { () };
    if parsed?.operator == "=" && parsed.numbers.len() == 3 { parsed } else { () }
}

private fn require_version(text) {
    parse_version(text) ?? throw js::error(`Invalid Version: ${js::text(text)}`, "TypeError")
}

/// The bounds of each alternative; `()` if the range is invalid.
private fn parse_range(range) {
    let alternatives = [];
    for text in js::text(range).split("||") {
        // Attach each operator to its version, so that `>= 3.11` is one word.
        let text = js::replace(text, js::regex(`([<>=~^])\s+`, "g"), "$1");
        let words = text.split().filter(|word| word != "");
        if words.len() == 3 && words[1] == "-" {
            words = [">=" + words[0], "<=" + words[2]];
        }

        let bounds = [];
        for word in words {
            bounds += bounds_of(parse_comparator(word) ?? return);
        }
        alternatives.push(bounds);
    }
    alternatives
}

/// Rewrites a comparator as bounds: complete versions with the operators `<`, `<=`, `>` and `>=`.
///
/// A partial version stands for all versions that begin with it. So `3.11` becomes `>=3.11.0 <3.12.0`, and `>3.11`
/// becomes `>=3.12.0`.
private fn bounds_of(comparator) {
    let numbers = comparator.numbers;
    let count = numbers.len();
    if count == 0 {
        // `*` matches every version. Nothing is below or above it, which is expressed as `<0.0.0`.
        return if comparator.operator in ["<", ">"] { [bound("<", [], [])] } else { [] };
    }

    let lowest = bound(">=", numbers, comparator.prerelease);
    let highest = if count == 3 { bound("<=", numbers, comparator.prerelease) } else { below_next(numbers, count - 1) };
    switch comparator.operator {
        "=" => [lowest, highest],
        ">=" => [lowest],
        "<=" => [highest],
        "<" => [lowest + #{ operator: "<" }],
        ">" => [highest + #{ operator: if count == 3 { ">" } else { ">=" } }],
        // The first number other than 0 is fixed: `^3.4.1` is below 4.0.0, and `^0.4.1` below 0.5.0.
        "^" => {
            let first_nonzero = numbers.index_of(|number| number != 0);
            [lowest, below_next(numbers, if first_nonzero < 0 { count - 1 } else { first_nonzero })]
        }
        // With `~` and `~>`, the minor version is fixed if it is given: `~3.4.1` is below 3.5.0, and `~3` below 4.0.0.
        _ => [lowest, below_next(numbers, min(count - 1, 1))],
    }
}

private fn bound(operator, numbers, prerelease) {
    numbers.pad(3, 0);
    #{ operator: operator, numbers: numbers, prerelease: prerelease }
}

/// The bound that excludes the next value of the number at `index`.
private fn below_next(numbers, index) {
    bound("<", numbers.extract(0, index) + [numbers[index] + 1], [])
}

private fn holds(bound, version) {
    let sign = ordering(version, bound);
    switch bound.operator {
        "<" => sign < 0,
        "<=" => sign <= 0,
        ">" => sign > 0,
        ">=" => sign >= 0,
    }
}

/// Returns -1, 0 or 1 if the parsed version `a` is before, equal to or after `b`.
private fn ordering(a, b) {
    if a.numbers != b.numbers {
        return list_ordering(a.numbers, b.numbers);
    }

    // A release comes after its pre-releases.
    let sign = list_ordering(a.prerelease, b.prerelease);
    if a.prerelease.is_empty() || b.prerelease.is_empty() { -sign } else { sign }
}

/// Compares element by element; numbers come before strings, and a prefix before the whole.
private fn list_ordering(a, b) {
    for index in 0..min(a.len(), b.len()) {
        if type_of(a[index]) != type_of(b[index]) {
            return if type_of(a[index]) == "string" { 1 } else { -1 };
        }
        if a[index] != b[index] {
            return if a[index] < b[index] { -1 } else { 1 };
        }
    }
    (a.len() - b.len()).sign()
}
