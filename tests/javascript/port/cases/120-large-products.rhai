// JavaScript rounds a product beyond 2^53. Small ones stay integers of Rhai.

// The variables that functions share.
const state = js::object(#{ seed: 7 });

fn draw() {
    {
        global::state.seed = js::rem(js::add(js::mul(global::state.seed, 1103515245), 12345), 2147483648);
        global::state.seed
    }
}

print(js::list([draw(), draw(), draw()]).join());

let factorial = 1;
for i in 1..=22 {
    factorial = js::mul(factorial, i);
    if i * 2 > 40 {
        print(`${i * 1000}: ${js::text(factorial)}`);
    }
}
