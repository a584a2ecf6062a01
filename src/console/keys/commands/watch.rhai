//! agencysh watch: follows changes of a value.

import "<stdlib>/output" as output;

fn command() {
    #{
        about: "Print a value in the agency now and after each change, or run a program with it",
        details: "Each value is one line of JSON; null means that the key does not exist. A program gets the value on \
                  stdin and the path in AGENCYSH_PATH. Several quick changes may be reported as one. The \
                  watch survives an agency outage, and reports on stderr when it loses and regains contact.",
        arguments: [
            #{
                name: "path",
                help: "Path such as Plan/Version; relative to /arango unless it starts with `/`",
                required: true,
            },
            #{ name: "program", help: "Program to run for each value, with its arguments", trailing: true },
        ],
        options: [
            #{ name: "count", short: "n", help: "Stop after this number of values", value: "NUMBER", kind: "integer" },
            #{ name: "seconds", help: "Stop after this time", value: "SECONDS", kind: "number" },
        ],
        examples: [
            "Plan/Version",
            "Supervision/Health --count 10 --format yaml",
            "Target/Leader -- sh -c 'logger \"$(cat)\"'",
        ],
        exit_codes: #{
            "0": "the limit of --count or --seconds was reached",
            "other": "the program failed with this exit code",
        },
    }
}

fn main(args) {
    const FOREVER_SECONDS = 1e9;

    if args.count != () && args.count < 1 {
        throw errors::of_kind("usage.arguments", `--count must be at least 1, not ${args.count}`, #{});
    }
    if args.seconds != () && args.seconds <= 0 {
        throw errors::of_kind("usage.arguments", `--seconds must be greater than 0; use 'get' to read a value once`);
    }

    let seconds = args.seconds ?? FOREVER_SECONDS;
    let path = args.path;
    let program = args.program;
    let count = args.count;

    let printed = 0;
    let code = 0;
    let show = |value| {
        printed += 1;
        code = if program.is_empty() { print_line(value) } else { run(program, path, value) };
        // Returning true ends the watch. Without `--count`, `count` is `()` and is never reached.
        code != 0 || printed == count
    };
    try {
        let _has_ended = agency::watch(path, show, #{ timeout: seconds });
    } catch (error) {
        if error.kind == "argument.invalid" && printed == 0 { throw errors::of_kind("usage.path", error.message); }
        throw;
    }
    code
}

/// Prints a value, and returns the exit code 0.
fn print_line(value) {
    switch output::format() {
        "yaml" => term::write("---\n" + json::to_yaml(value)),
        _ => print(term::escape(json::stringify(value)))
    }
    0
}

/// Runs the program with a value on stdin, and returns its exit code; 1 if it did not exit by itself.
fn run(program, path, value) {
    let arguments = program.extract(1);
    let options = #{ input: json::stringify(value) + "\n", env: #{ AGENCYSH_PATH: path } };
    let result = process::run(program[0], arguments, options);
    if result.status == "TERMINATED" { result.exit } else { 1 }
}

exit(main(env::parse(command())));
