fn shout(s) { s.to_upper() }
let name = "x";
name.shout();
