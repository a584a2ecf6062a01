fn area(width, height) { width * height }
fn stored(path) { text_of(path) }
fn text_of(path) { fs::read(path) }
private fn hidden() { 1 }
export const SIDES = 4;
