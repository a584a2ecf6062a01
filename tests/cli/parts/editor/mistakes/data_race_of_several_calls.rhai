let list = [1];
let other = [2];
list.retain(|x| x > 0);
other.retain(|x| x > 0);
list.retain(|x| list.len() > 0);
