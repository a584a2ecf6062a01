fn whole() { 1 }
fn broken( { 2 }
