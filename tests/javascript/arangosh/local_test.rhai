//! The modules of `arangosh` that need no server.

import "arangosh/arangodb" as arangodb;
import "arangosh/arangosh" as arangosh;
import "arangosh/crypto" as hashes;
import "arangosh/fs" as files;
import "arangosh/internal" as internal;
import "arangosh/path" as path;
import "arangosh/process" as shell;
import "arangosh/semver" as semver;
import "assert" as assert;

/// Files and programs are in real time.
fn cluster() {
    #{ backend: "embedded", agents: 1 }
}

fn same(actual, expected) {
    assert::equal(js::plain(actual), expected);
}

/// The error of a function, as a translated `catch` sees it.
fn error_of(action) {
    try {
        action.call();
    } catch (error) {
        return js::caught(error);
    }
    assert::fail("nothing was thrown");
}

fn test_files_are_written_read_and_removed() {
    let root = files::getTempFile();
    assert(root.starts_with(files::getTempPath()) && !files::exists(root));
    files::makeDirectoryRecursive(files::join([root, "a", "b"]));
    let file = files::safeJoin([root, "a", "notes.txt"]);

    files::write(file, 1, true);
    files::append(file, "2");
    files::appendFileSync(file, "3");
    same([files::read(file), files::readFileSync(file, "utf8"), files::read64(file)], ["123", "123", "MTIz"]);
    same([files::size(file), files::adler32(file), files::readBuffer(file).length], [3, 19726487, 3]);
    assert(files::isFile(file) && !files::isDirectory(file) && files::mtime(file) <= time::now());
    same([files::readFileSync(file, "hex"), files::readFileSync(file)[0]], ["313233", 49]);

    files::copyFile(file, root + "/copy");
    files::move(root + "/copy", root + "/moved");
    files::linkFile(file, root + "/link");
    files::copyRecursive(root + "/a", root + "/c");
    same(files::listTree(root), ["", "a", "a/b", "a/notes.txt", "c", "c/b", "c/notes.txt", "link", "moved"]);

    files::remove(root + "/link");
    files::unlinkSync(root + "/moved");
    files::removeDirectory(root + "/a/b");
    same([files::list(root), files::list(root + "/x")], [["a", "c"], []]);
    same(files::readdirSync(root + "/a"), ["notes.txt"]);
    same(error_of(|| files::remove(root + "/link")).errorNum, 14);

    files::removeDirectoryRecursive(root);
    assert(!files::existsSync(root));
}

fn test_archives_keep_their_files() {
    let root = files::getTempFile();
    files::makeDirectory(root);
    files::mkdirSync(root + "/in");
    files::writeFileSync(root + "/in/a", "text", #{ encoding: "utf-8" });

    files::zipFile(root + "/all.zip", root, js::list(["in/a"]));
    files::unzipFile(root + "/all.zip", root + "/out", true);
    same(files::read(root + "/out/a"), "text");
    files::removeDirectoryRecursive(root);
}

fn test_paths() {
    let view = js::require("arangosh/path");
    same([view.join("a", "..", "b", "c"), view.resolve("x", "/var", "log/")], ["b/c", "/var/log"]);
    same(path::resolve(["x"]), files::makeAbsolute("x"));
    same([path::dirname("/a/b.js"), path::basename("/a/b.js"), path::basename("b.js", ".js")], ["/a", "b.js", "b"]);
    same([path::extname("ä.tar.gz"), path::extname("/a.b/.profile")], [".gz", ""]);
    same([path::normalize("a//b/../c"), files::normalize("./a"), path::isAbsolute("a")], ["a/c", "a", false]);
    same([internal::pathForTesting("x", "rb"), internal::pathForTesting("x")], ["tests/rb/x", "tests/js/x"]);
}

fn test_programs_see_changes_of_the_environment() {
    let variables = shell::get_env();
    variables.ARANGOSH_TEST_SET = 5;
    variables.ARANGOSH_TEST_GONE = "x";
    same(internal::get_env().ARANGOSH_TEST_SET, "5");

    let script = js::list(["-c", "read line; echo $line $ARANGOSH_TEST_SET ${ARANGOSH_TEST_GONE-gone} $OWN; exit 3"]);
    internal::executeExternalAndWait("true");
    js::delete(variables, "ARANGOSH_TEST_GONE");
    let child = internal::executeExternal("sh", script, true, js::list(["OWN=own"]));
    files::writePipe(child.pid, "in\n");
    files::closePipe(child.pid, false);

    same(files::readPipe(child.pid), "in 5 gone own\n");
    same(js::pick(internal::statusExternal(child, true), ["status", "exit"]), #{ status: "TERMINATED", exit: 3 });
}

fn test_programs_are_signalled() {
    let child = internal::executeExternalAndWait("sleep", js::list([60]), false, 50);
    same(child.status, "TIMEOUT");
    assert(internal::suspendExternal(child.pid) && internal::continueExternal(child.pid));
    same(js::pick(internal::killExternal(child.pid, 9), ["status", "signal"]), #{ status: "ABORTED", signal: 9 });
}

fn test_the_arguments_are_one_list() {
    internal::get_ARGUMENTS().push("more");
    same(internal::get_ARGUMENTS().pop(), "more");
    same(internal::toArgv(js::object(#{ size: 3 })), ["--size", "3"]);
    same(internal::parseArgv(js::list(["skipped", "--size", "3"]), 1), #{ size: 3 });
}

fn test_arguments_keep_their_order_and_later_values_win() {
    let options = js::parse(`{"z": [1, 2], "y=1": null, "flatCommands": ["--", "x"], "a": false}`);
    same(internal::toArgv(options).join(" "), "--z 1 --z 2 --y=1 -- x --a false");

    let words = "--on true --on false --a:n 1 --a:n 2 --test x --test y rest".split(" ");
    same(internal::parseArgv(words), #{ on: false, a: #{ n: 2 }, test: ["x", "y"], flatCommands: ["rest"] });
}

fn test_children_are_listed_measured_and_monitored() {
    let child = internal::executeExternal("sleep", [60]);
    same(js::map(internal::getExternalSpawned(), "pid"), [child.pid]);
    same(internal::statisticsExternal(js::NULL).residentSize, 0);
    internal::setPriorityExternal(child.pid, 20);
    internal::removePidFromMonitor(js::NULL);

    internal::addPidToMonitor(child.pid);
    internal::killExternal(child.pid);
    same(error_of(|| loop { internal::sleep(1); }).errorNum, 36);
    internal::SetGlobalExecutionDeadlineTo(0);
    same(internal::getExternalSpawned(), []);
}

fn test_a_program_has_a_working_directory_or_is_missing() {
    same(internal::executeExternalAndWait("sh", ["-c", `test "$(pwd)" = /`], false, 0, [], "/").exit, 0);
    same(js::pick(internal::executeExternalAndWait("/no/such/program"), ["pid", "exit"]), #{ pid: 0, exit: 1 });
}

fn test_log_levels_are_saved_and_restored() {
    let before = internal::logLevel();
    internal::logLevel("V8=trace");
    same(log::level("v8"), "TRACE");
    internal::logLevel(before);
    same(internal::logLevel(true), js::plain(before));
}

fn test_capture_mode_returns_to_the_previous_mode() {
    let written = term::capture(|| {
        let outer = internal::startCaptureMode();
        let inner = internal::startCaptureMode();
        print("inner");
        same(internal::stopCaptureMode(inner), "inner\n");
        print("outer");
        same(internal::stopCaptureMode(outer), "outer\n");
        print("after");
    });
    same(written, "after\n");
}

fn test_records_are_read() {
    let file = files::getTempFile();
    let rows = js::list();
    files::write(file, "[1,null]\n");
    internal::processJsonFile(file, |value| rows.push(value));
    internal::processCsvFile(file, |row, index| rows.push(row, index));
    same(js::stringify(rows), `[[1,null],["[1","null]"],0]`);
    same(files::list(file), []);
    files::remove(file);
}

fn test_views_have_a_class() {
    assert(js::instance_of(js::create(js::require("arangosh/view")), arangodb::ArangoView));
    assert(!js::instance_of(js::create(js::require("arangosh/collection")), arangodb::ArangoView));
}

fn test_versions_are_objects() {
    let version = semver::parse("v3.11.4-rc.1+b7");
    same([version.minor, version.prerelease, version.build, js::text(version)], [11, ["rc", 1], ["b7"], "3.11.4-rc.1"]);
    assert(semver::lt(version, semver::coerce("release 3.12-devel")) && version.compare("3.11.3") == 1);
    assert(js::is_null(semver::parse("3.11")) && js::is_null(semver::coerce("devel")));
}

fn test_the_deadline_ends_waits() {
    let start = shell::hrtime();
    assert(!internal::SetGlobalExecutionDeadlineTo(0.05));
    // A wait ends at the deadline; one that begins after it throws, and on a busy machine that may be the first.
    let wait_twice = || {
        internal::wait(60, false);
        internal::sleep(1);
    };
    same(error_of(wait_twice).errorNum, 36);
    assert(internal::SetGlobalExecutionDeadlineTo(0));
    assert(shell::hrtime(start)[0] < 30);
}

fn test_values_as_text() {
    same(term::capture(|| js::require("arangosh/internal").output("a", 1, js::NULL)), "a1null");
    same(term::capture(|| shell::stdout.write("b")), "b");
    same(internal::inspect(js::list([1]), #{ prettyPrint: false }), "[ 1 ]");
    same(internal::base64Decode(internal::base64Encode("ä")), "ä");
}

fn test_results_are_checked() {
    same(arangosh::checkRequestResult(js::object(#{ error: false, code: 200 })), #{ code: 200 });
    same(arangosh::checkRequestResult(js::list([#{ error: true }])), [#{ error: true }]);

    let raw = #{ error: true, errorNum: 404, parsedBody: #{ error: true, errorNum: 1203, code: 404 } };
    let error = error_of(|| arangosh::checkRequestResult(raw));
    assert(js::instance_of(error, arangodb::ArangoError));
    same(error.errorNum, js::require("arangosh/arangodb").ERROR_ARANGO_DATA_SOURCE_NOT_FOUND);
    same(error_of(|| arangosh::checkRequestResult(js::NULL)).errorNum, 4);
}

fn test_hashes_and_tokens() {
    let view = js::require("arangosh/crypto");
    for name in ["md5", "sha1", "sha224", "sha256", "sha384", "sha512"] {
        // One round of PBKDF2 would not tell the algorithms apart by their length.
        same(js::apply_method(view, name, ["a"]).len, hashes::hmac("key", "a", name).len);
    }
    same(hashes::pbkdf2("salt", "password", 1, 4), "0c60c80f");

    let token = hashes::jwtEncode("secret", js::object(#{ iss: "arangodb", absent: () }));
    same(hashes::jwtDecode("wrong", token, true), #{ iss: "arangodb" });
    same(error_of(|| hashes::jwtDecode("wrong", token)).kind, "jwt.bad_signature");

    let unsorted = `{"z":1,"a":[{"y":null,"b":1.5}]}`;
    same(js::serialize(hashes::jwtDecode("secret", hashes::jwtEncode("secret", js::parse(unsorted)))), unsorted);
}

fn test_versions_are_ordered() {
    let ascending = ["1.0.0-1", "1.0.0-alpha", "1.0.0-alpha.2", "1.0.0-alpha.10", "1.0.0", "v1.2.0", "1.10.0+build"];
    for (a, i) in ascending {
        for (b, j) in ascending {
            let results = [semver::lt(a, b), semver::lte(a, b), semver::eq(a, b), semver::neq(a, b), semver::gte(a, b)];
            same(results + [semver::gt(a, b)], [i < j, i <= j, i == j, i != j, i >= j, i > j]);
        }
    }

    same([semver::major("3.12.4"), semver::minor("3.12.4"), semver::patch("3.12.4")], [3, 12, 4]);
    same(semver::valid("v3.12.4-rc.1+7"), "3.12.4-rc.1");
    assert(js::is_null(semver::valid("3.12")));
    same(error_of(|| semver::lt("3.12", "3.12.0")).name, "TypeError");
}

fn test_ranges() {
    // Each case has a range, and versions below it, in it and above it.
    let cases = [
        ["3.6.0 - 3.12.99", "3.5.9", "3.12.99", "3.13.0"],
        ["3.6 - 3.12", "3.5.9", "3.12.100", "3.13.0"],
        ["3.3.0", "3.2.9", "3.3.0", "3.3.1"],
        ["> 3.10 <3.12", "3.10.9", "3.11.0", "3.12.0"],
        ["3.9.x || 3.11", "3.8.0", "3.11.5", "3.12.0"],
        ["~3.11.2", "3.11.1", "3.11.9", "3.12.0"],
        ["^0.2.3", "0.2.2", "0.2.9", "0.3.0"],
        ["^3.4.0-rc.2", "3.4.0-rc.1", "3.4.0-rc.3", "4.0.0"],
    ];
    for row in cases {
        let range = row[0];
        let places = row.extract(1).map(|version| {
            [semver::ltr(version, range), semver::satisfies(version, range), semver::gtr(version, range)]
        });
        assert::equal(places, [[true, false, false], [false, true, false], [false, false, true]], range);
    }

    assert(!semver::satisfies("3.12.0-devel", ">=3.0.0"));
    assert(!semver::satisfies("3.12.0", "latest"));
    same(error_of(|| semver::gtr("3.12.0", "latest")).name, "TypeError");
}

fn test_random_strings_do_not_follow_from_the_seed() {
    let draw = || {
        random::seed(1);
        hashes::genRandomAlphaNumbers(20) + internal::genRandomNumbers(20)
    };
    assert(regex::is_match(draw.call(), "^[0-9A-Za-z]{20}[0-9]{20}$"));
    assert(draw.call() != draw.call());
}
