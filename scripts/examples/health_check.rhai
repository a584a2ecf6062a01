// agencysh run --embedded=1,2,1 scripts/examples/health_check.rhai
//
// A check for a monitoring system such as Nagios: one line, and the exit code 0 (OK), 1 (WARNING) or 2 (CRITICAL).

// Without a target, the run would check an emulated cluster, which is always healthy.
if !env::options()["has-target"] {
    print("UNKNOWN: name the cluster with --endpoint or --topology");
    exit(3);
}

let findings = doctor::findings(model::read(agency::current())).filter(|finding| finding.severity != "notice");
if findings.is_empty() {
    print("OK");
    exit(0);
}

// The worst finding comes first.
let worst = findings[0];
let is_critical = worst.impact == "unavailable";
let level = if is_critical { "CRITICAL" } else { "WARNING" };
print(`${level}: ${worst.consequence}: ${worst.cause}`);
exit(if is_critical { 2 } else { 1 });
