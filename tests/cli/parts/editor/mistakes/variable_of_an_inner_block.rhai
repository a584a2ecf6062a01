if true {
    let inner = 5;
}
print(inner);
print(late);
let late = 1;
