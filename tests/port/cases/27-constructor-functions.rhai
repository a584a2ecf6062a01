// Objects the old way: a function, `new`, and a prototype.

const Stack = js::constructor("Stack", |name, limit| {
    this.name = name;
    this.limit = js::or(limit, 3);
    this.items = [];
});

Stack.prototype.push = |item| {
    if js::truthy(this.isFull()) {
        throw js::error(`${js::text(this.name)} is full`);
    }
    this.items.push(item);
    this
};

Stack.prototype.isFull = || {
    js::at_least(this.items.length, this.limit)
};

Stack.prototype.each = |action| {
    let self = this;
    this.items.forEach(|item, i| {
        js::invoke(action, js::add(self.name, i), item);
    });
};

js::set_member(Stack, "ofTexts", |text| {
    let stack = js::construct(Stack, "texts", 10);
    for t in js::split(text, " ") {
        stack.push(t);
    }
    stack
});

let a = js::construct(Stack, "a");
let b = js::construct(Stack, "b", 1);
a.push(1).push(2).push(3);
b.push("x");
js::print_line(a.items, b.items, a.isFull(), b.isFull());
try {
    a.push(4);
} catch (e) {
    let e = js::caught(e);
    js::print_line(e.message);
}
a.each(|label, item| js::print_line(label, item));
js::print_line(js::instance_of(a, Stack), js::instance_of(#{}, Stack), global::Stack.ofTexts("one two").items);

// members of its own for each object, made in the function
let Timer = js::constructor("Timer", |now| {
    let started = js::invoke(now);
    this.elapsed = || js::sub(js::invoke(now), started);
    this.restart = || {
        started = js::invoke(now);
    };
});
let clock = 100;
let timer = js::construct(Timer, || clock);
clock += 25;
js::print_line(timer.elapsed());
timer.restart();
clock += 5;
js::print_line(timer.elapsed());

let same = a;
same.limit = 4;
a.push("fourth");
js::print_line(same.items.length, a.limit);
print(js::keys(a).sort().join());
