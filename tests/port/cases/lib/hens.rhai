const eggs = js::require("./eggs");

fn name() {
    "hen"
}

fn lay() {
    `a hen lays an ${js::text(js::apply_method(global::eggs, "name", []))}`
}
