//! agencysh jobs: jobs of the supervision.

import "output" as output;
import "overview" as overview;
import "source" as source;

fn command() {
    #{
        about: "List the jobs of the supervision, or show the details of one",
        details: "A dump file, or `-` for stdin, may precede or follow the id.",
        arguments: [#{ name: "id", help: "Job to show in detail", repeated: true }],
        options: [
            #{ name: "dump", short: "d", help: "Read this dump instead of a live agency", value: "FILE" },
            #{ name: "state", short: "s", help: "Only jobs in this state", value: "STATE", values: ["ToDo", "Pending", "Failed", "Finished"], repeated: true },
            #{ name: "kind", short: "k", help: "Only jobs of this type, such as moveShard", value: "TYPE", repeated: true },
            #{ name: "server", help: "Only jobs that involve this server", value: "ID" },
            #{ name: "limit", help: "Maximum number per state, newest first", value: "NUMBER", kind: "integer" },
        ],
        examples: ["", "--state Pending --state ToDo", "--kind moveShard --server PRMR-1", "9001 --format json", "dump.json --state Failed"],
        exit_codes: #{ "0": "done", "1": "job not found", "2": "the dump cannot be read" },
    }
}

fn main(args) {
    let states = ["ToDo", "Pending", "Failed", "Finished"];
    let given = source::split(args.dump, args.id);
    let target = source::find(source::read(given.dump, states.map(|state| "Target/" + state)), "Target").value ?? #{};
    if !given.arguments.is_empty() {
        return given.arguments.map(|id| show_job(target, states, id)).reduce(|code, next| max(code, next), 0);
    }
    let rows = overview::jobs(target)
        .filter(|job| args.state.is_empty() || job.state in args.state)
        .filter(|job| args.kind.is_empty() || job.kind in args.kind)
        .filter(|job| args.server == () || args.server in job.servers);
    if args.limit != () {
        rows = newest(rows, states, args.limit);
    }
    let columns = ["id", "state", "kind", "subject", "created", "finished", "reason"];
    output::show(rows, if rows.is_empty() { "no jobs" } else { term::table(rows, columns) });
    0
}

fn show_job(target, states, id) {
    for state in states {
        let job = target[state]?[id];
        if job != () {
            let title = `${term::escape(id)} is in Target/${state}`;
            output::show(#{ state: state, job: job }, title + "\n" + json::stringify(job, 2));
            return 0;
        }
    }
    term::note(`job not found: '${id}'`);
    1
}

/// The first `limit` rows of each state.
fn newest(rows, states, limit) {
    let newest = [];
    for state in states {
        let jobs = rows.filter(|job| job.state == state);
        newest += jobs.extract(0..if limit < jobs.len { limit } else { jobs.len });
    }
    newest
}

exit(main(env::parse(command())));
