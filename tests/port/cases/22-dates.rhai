// Instants are milliseconds; texts of them are ISO 8601 in UTC.
let start = js::date("2024-02-28T23:59:30Z");
js::print_line(start.toISOString(), start.getTime());

let later = js::date(js::add(start.getTime(), 24 * 3600 * 1000));
print(later.toISOString());
js::print_line(js::sub(later, start), js::div(js::div(js::sub(later, start), 1000), 3600), js::greater(later, start));

js::print_line(js::parse_date("2024-01-01T00:00:00Z"), js::date(0).toISOString());
js::print_line(later.getUTCFullYear(), js::add(later.getUTCMonth(), 1), later.getUTCDate(), later.getUTCHours());

// older than an hour?
const now = js::parse_date("2024-05-01T12:00:00Z");
let jobs = js::list([
    #{ id: "1", timeCreated: "2024-05-01T10:30:00Z" },
    #{ id: "2", timeCreated: "2024-05-01T11:30:00Z" },
    #{ id: "3", timeCreated: "2024-04-30T12:00:00Z" },
]);
let old = jobs.filter(
    js::function(
        |function__, j| js::greater(js::sub(now, js::date(js::property(j, "timeCreated")).getTime()), 60 * 60 * 1000),
        #{ length: 1 }
    )
);
js::print_line(old.map(js::function(|function__, j| js::property(j, "id"), #{ length: 1 })));
jobs.sort(
    js::function(
        |function__, a, b| js::sub(
            js::parse_date(js::property(a, "timeCreated")),
            js::parse_date(js::property(b, "timeCreated"))
        ),
        #{ length: 2 }
    )
);
js::print_line(js::property(jobs[0], "id"), js::property(jobs[2], "id"));

let day = js::split(later.toISOString(), "T")[0];
js::print_line(
    day,
    later.toISOString().substr(11, 5),
    js::replace(later.toISOString(), js::regex("[-:]", "g"), "").slice(0, 13)
);
print(js::stringify(#{ at: later }));

// the clock goes on
let before = js::now();
let rounds = 0;
while js::less(js::sub(js::date(), before), 20) {
    rounds += 1;
}
print(js::now() - before >= 20, rounds > 0, js::less(js::abs(js::sub(js::date().getTime(), js::now())), 5000));
print(js::is_nan(js::parse_date("no date")), js::typeof(js::now()));

fn age(seconds) {
    let units = js::list([["d", 86400], ["h", 3600], ["min", 60], ["s", 1]]);
    let text = [];
    for unit2 in units {
        let list = js::iterate(unit2, 2);
        let unit = list[0];
        let size = list[1];
        let n = js::floor(js::div(seconds, size));
        if js::greater(n, 0) {
            text.push(`${js::text(n)} ${js::text(unit)}`);
            seconds = js::sub(seconds, js::mul(n, size));
        }
    }
    js::or(text.join(" "), "0 s")
}

print(age(90061), "|", age(59), "|", age(0));
