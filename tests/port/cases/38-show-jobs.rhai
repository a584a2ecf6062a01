import "./lib/helper" as helper;

let Table = js::require("./lib/table");

fn extractJobs(info, dump) {
    let target = dump.arango.Target;
    let jobs = js::object();
    let reasons = js::object();
    let perDatabase = js::object();
    let between = js::object();

    for state in ["ToDo", "Pending", "Finished", "Failed"] {
        let list = js::list();

        js::each(target[state], |job, id| {
            if job.type != "moveShard" {
                return;
            }
            list.push(job);

            if state == "Failed" {
                if !reasons.hasOwnProperty(job.reason) {
                    reasons[job.reason] = 0;
                }
                reasons[job.reason] = js::increment(reasons[job.reason]);
                return;
            }

            if !perDatabase.hasOwnProperty(job.database) {
                perDatabase[job.database] = #{};
            }
            if !js::truthy(js::property(perDatabase[job.database], state)) {
                perDatabase[job.database][state] = [];
            }
            perDatabase[job.database][state].push(job);

            let from = job.fromServer;
            let to = job.toServer;
            js::set_member(
                js::set_member(between, from, js::or(between[from], #{})),
                to,
                js::add(js::or(js::or(between[from], #{})[to], 0), 1)
            );
            ()
        });

        jobs[state] = list;
    }

    info.jobs = jobs;
    info.reasons = reasons;
    info.perDatabase = perDatabase;
    info.between = between;
}

const info = js::object();
extractJobs(info, helper::readDump());

if js::keys(info.perDatabase).length > 0 {
    let table = js::construct(Table, "Jobs per database");
    table.setHeading("Database", "State", "Jobs");
    for name in js::sort_by(js::keys_of(info.perDatabase)) {
        let states = info.perDatabase[name];
        table.addRow(name);
        for state in js::sort_by(js::keys_of(states)) {
            table.addRow("", state, js::property(states[state], "length"));
        }
    }
    js::print_line(table.toString());
}

js::each(info.between, |targets, from| {
    js::each(targets, |count, to| {
        print(`${from} -> ${to}: ${js::text(count)} ${(if js::identical(count, 1) { "shard" } else { "shards" })}`);
    });
    ()
});
js::each(info.reasons, |count, reason| print(`${js::text(count)} failed: ${reason}`));

let total = 0;
for state in js::keys_in(info.jobs) {
    total += js::appended(total, js::property(info.jobs[state], "length"));
}
let oldest = js::flatten(js::values_of(info.jobs))
    .sort(|a, b| if js::less(a.timeCreated, b.timeCreated) { -1 } else { 1 })[0];
print(js::text(total) + " jobs, the oldest is " + js::text(oldest.jobId) + " for " + js::text(oldest.shard));
