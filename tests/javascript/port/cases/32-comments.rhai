//#!/usr/bin/env arangosh --javascript.execute

////////////////////////////////////////////////////////////////////////////////
// @brief comments of every kind; a translation keeps them
//
// @file
//
// This file is free: use it, change it and pass it on as you like. It comes
// as it is, without any promise that it is good for something.
////////////////////////////////////////////////////////////////////////////////

// Adds two numbers.
//
// @param {number} a the first one
// @param {number} b the second one /* not the end of a nested one
// @return {number}
fn add(a, b) {
    // optional
    // b may be missing
    a + js::or(b, 0) // the sum
}

fn add(a) {
    add(a, ())
}

// //////////////////////////////////////////////////////////////////////////////
// / an old habit
// //////////////////////////////////////////////////////////////////////////////

// no semicolon before a comment
// only one
// + add(100)
let sum = add(1, 2)
    + add(3)
    + add(4, 5);
print(sum);

let url = "http://host/path"; // two slashes in a text
let text = "/* no comment */";
// the length
print(url, text, `// ${url.length} //`);

// print('not run');
//print('not run either');

if sum > 5 {
    // at the end of a line
    // alone in its place
    print("big");
    // last in a block
} else {
    // between
    print("small");
}

let list = [
    1, // one
    2, // two
    // 3,
    4, // the last
];
js::print_line(list.len, js::div(js::div(8, 2), 2), js::regex("[/*]").test("a/b")); // several
// in a row

// TODO: look again
// the end
