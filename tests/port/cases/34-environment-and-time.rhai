import "arangosh/internal" as internal;
import "arangosh/process" as process;

let env = internal::get_env();

// the environment holds texts only
js::set_member(process::get_env(), "CASE_ROOT", "/tmp/case");
js::set_member(process::get_env(), "CASE_COUNT", 3);
js::print_line(
    js::property(process::get_env(), "CASE_ROOT"),
    js::add(js::property(env, "CASE_COUNT"), 1),
    js::typeof(js::property(env, "CASE_COUNT"))
);
print(process::get_env().hasOwnProperty("CASE_ROOT"), js::property(process::get_env(), "CASE_MISSING") == ());
let timeout = js::mul(js::parse_int(js::or(js::property(process::get_env(), "CASE_TIMEOUT"), "60")), 2);
js::print_line(timeout);
if !js::truthy(js::property(env, "CASE_MISSING")) {
    print("not set");
}

js::print_line(js::property(internal::get_ARGUMENTS(), "length"), js::is_list(internal::get_ARGUMENTS()));

// waiting and measuring: seconds, with fractions
let start = internal::time();
internal::wait(0.05);
internal::sleep(0.05);
let passed = js::sub(internal::time(), start);
print(js::at_least(passed, 0.09), js::less(passed, 5));
print(js::greater(js::floor(internal::time()), 1600000000));

let started = js::now();
internal::wait(0.02, false);
print(js::now() - started >= 19);

let deadline = js::add(internal::time(), 0.1);
let rounds = 0;
while js::less(internal::time(), deadline) {
    rounds += 1;
    internal::wait(0.01);
}
print(rounds > 0, rounds <= 11);

fn timed(name, action) {
    let begin = internal::time();
    let result = js::invoke(action);
    let duration = js::sub(internal::time(), begin);
    `${name}: ${js::text(result)}, ${(if js::less(duration, 1) { "quick" } else { "slow" })}`
}

print(
    timed(
        "sum",
        js::function(
            |function__| js::list([1, 2, 3]).reduce(js::function(|function__, a, b| a + b, #{ length: 2 })),
            #{}
        )
    )
);
let now = js::date();
print(
    js::at_least(now.getTime(), started),
    js::typeof(internal::version),
    js::greater(js::property(internal::platform, "length"), 0)
);
