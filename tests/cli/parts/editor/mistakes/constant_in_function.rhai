const LIMIT = 3;
fn f() { LIMIT }
f();
