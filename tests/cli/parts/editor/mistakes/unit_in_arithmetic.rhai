let a = agency::current();
let v = a.get("No/Such") + 1;
