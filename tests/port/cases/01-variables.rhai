// Functions are used above the place where they are declared, and `var`
// belongs to the whole function, not to its block.

print(describe("agent", 3));

fn describe(role, count) {
    let text = `${count} ${role}`;
    if count != 1 {
        text += "s";
    }
    text
}

fn lastEven(numbers) {
    let i = ();
    let found = ();
    i = 0;
    while js::less(i, numbers.length) {
        if js::identical(js::rem(numbers[i], 2), 0) {
            found = numbers[i];
        }
        i = js::increment(i);
    }
    // both are still known here
    `looked at ${js::text(i)}, found ${js::text(found)}`
}

print(lastEven(js::list([3, 4, 7, 10, 11])));
print(lastEven(js::list([8])));

let first = ();
let second = 2;
let third = ();
const LIMIT = 10;
print(first == (), second, third == ());
first = { second = 5; second };
js::print_line(js::less(js::add(first, second), LIMIT), js::add(first, second));

// an inner variable hides the outer one
const port = 8529;
{
    let port = 4001;
    port += 1;
    print("inner", port);
}
print("outer", port);

fn inner(n) {
    n * global::port
}

fn outer() {
    inner(2) + inner(3)
}

print(outer());

let list = [1, 2];
list.push(3); // a constant name, not a constant list
js::print_line(list.len, list);

let total = 0;
for i in 0..3 {
    let square = i * i;
    total += square;
}
print(js::typeof(js::globals().square), total);
