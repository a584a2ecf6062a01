fn work(list) {
    let all = list.map(|x| x + list.len());
    list.retain(|x| list.len() > 0)
}
fn other(list) { list.drain(|x| list[0] > 0) }
work([1]);
