//! Runs `scripts/tour.rhai` against the embedded agency.

use crate::support::agencysh;

#[test]
fn the_tour_passes() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/tour.rhai");
    let result = agencysh(&["run", script]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));

    for part in [
        "Leader",
        "  1 + 10 - 3 = 8",
        "5 tickets",
        "  doubled to 30",
        "  applied: false, status 412",
        "  the light is off",
        "  Plan/Version 1 -> 2",
        "is the new leader",
        "End of the tour.",
    ] {
        assert!(result.stdout.contains(part), "{part:?} is missing:\n{}", result.stdout);
    }
}
