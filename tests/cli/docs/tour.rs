//! Runs `scripts/tour.rhai` in simulated time.

use crate::support::agencysh;

#[test]
fn the_tour_passes() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/tour.rhai");
    let result = agencysh(&["run", "--simulated=3,3,1", "--seed", "1", script]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));

    for part in [
        "1 + 10 - 3 = 8",
        "from 8 to 9: true; once more: false",
        "second attempt applied: false, status 412",
        "the light is off",
        "is the new leader",
        r#"is still {"coins":3}"#,
        "is FAILED, and",
        "none is lost",
        "moveShard is Finished",
        "End of the tour.",
    ] {
        assert!(result.stdout.contains(part), "{part:?} is missing:\n{}", result.stdout);
    }
}
