// All the loops, with continue, break and labels.

for i in 0..3 {
    print("up", i);
}
{
    let i = 10;
    while i > 0 {
        print("down", i);
        i -= 4;
    }
}
{
    let i = 0;
    let j = 5;
    while i < j {
        print("both", i, j);
        i += 1;
        j -= 1;
    }
}

let tries = 0;
loop {
    tries += 1;
    if tries % 2 == 0 {
        continue;
    }
    if tries > 6 {
        break;
    }
}
print("tries", tries);

// continue must still count up
let odd = [];
for i in 0..8 {
    if i % 2 == 0 {
        continue;
    }
    odd.push(i);
}
js::print_line(odd);

let n = 100;
do {
    n += 1;
} while n < 50;
print(n);

let queue = js::list(["a", "b", "c"]);
let done = "";
while queue.length > 0 {
    let job = queue.shift();
    done += js::text(job);
    if job == "b" {
        queue.push("d"); // more work turns up
    }
}
print(done);

// the bound is looked at again in every round, and the counter may be moved
let args = js::list(["run", "--force", "x", "--quiet", "y"]);
{
    let i = 0;
    while i < args.length {
        if args[i].startsWith("--") {
            args.splice(i, 1);
            i -= 1;
        }
        i += 1;
    }
}
print(args.join(" "));

let grid = js::list([[1, 2, 3], [4, 5, 6], [7, 8, 9]]);
let seen = 0;
for row in 0..grid.length {
    let jump = ();
    for column in 0..grid[row].length {
        if column > row {
            jump = "continue search";
            break;
        }
        seen += 1;
        if js::identical(grid[row][column], 8) {
            print("found in row", row, "column", column);
            jump = "break search";
            break;
        }
    }
    if jump == "continue search" {
        continue;
    }
    if jump == "break search" {
        break;
    }
}
print("seen", seen);

let i = 0;
while i < 5 {
    i += 2;
}
print(i);
for k in js::keys_in([7, 8]) {
    print(js::typeof(k), k);
}
