const hens = js::require("./hens");

fn name() {
    "egg"
}

fn hatch() {
    `an egg becomes a ${js::text(js::apply_method(global::hens, "name", []))}`
}
