// Ported from "count.js"
fn count(items) { items.length }
count([1, 2]);
