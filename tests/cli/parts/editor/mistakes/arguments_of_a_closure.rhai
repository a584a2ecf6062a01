let count = 0;
let next = |step| count += step;
fn run(action) { action.call(); }
run(next);
