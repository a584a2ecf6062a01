// Objects the old way: a function, `new`, and a prototype.

const Stack = js::constructor("Stack", js::function(|function__, name, limit| {
    this.name = name;
    this.limit = js::or(limit, 3);
    this.items = [];
}, #{ name: "Stack", length: 2, constructor: true, global_this: true }));

Stack.prototype.push = js::function(|function__, item| {
    if js::truthy(this.isFull()) {
        throw js::error(`${js::text(js::property(this, "name"))} is full`);
    }
    this.items.push(item);
    this
}, #{ length: 1, constructor: true, global_this: true });

Stack.prototype.isFull = js::function(|function__| {
    js::at_least(js::property(this.items, "length"), js::property(this, "limit"))
}, #{ constructor: true, global_this: true });

Stack.prototype.each = js::function(|function__, action| {
    let self = this;
    this.items.forEach(js::function(|function__, item, i| {
        js::invoke(action, js::add(js::property(self, "name"), i), item);
    }, #{ length: 2, constructor: true }));
}, #{ length: 1, constructor: true, global_this: true });

js::set_member(Stack, "ofTexts", js::function(|function__, text| {
    let stack = js::construct(Stack, "texts", 10);
    for t in js::split(text, " ") {
        stack.push(t);
    }
    stack
}, #{ length: 1, constructor: true }));

let a = js::construct(Stack, "a");
let b = js::construct(Stack, "b", 1);
a.push(1).push(2).push(3);
b.push("x");
js::print_line(a.items, b.items, a.isFull(), b.isFull());
try {
    a.push(4);
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "message"));
}
a.each(js::function(|function__, label, item| js::print_line(label, item), #{ length: 2 }));
js::print_line(
    js::instance_of(a, Stack),
    js::instance_of(#{}, Stack),
    js::property(global::Stack.ofTexts("one two"), "items")
);

// members of its own for each object, made in the function
let Timer = js::constructor("Timer", js::function(|function__, now| {
    let started = js::invoke(now);
    this.elapsed = js::function(|function__| js::sub(js::invoke(now), started), #{});
    this.restart = js::function(|function__| {
        started = js::invoke(now);
    }, #{ constructor: true });
}, #{ name: "Timer", length: 1, constructor: true, global_this: true }));
let clock = 100;
let timer = js::construct(Timer, js::function(|function__| clock, #{}));
clock += 25;
js::print_line(timer.elapsed());
timer.restart();
clock += 5;
js::print_line(timer.elapsed());

let same = a;
same.limit = 4;
a.push("fourth");
js::print_line(js::property(same.items, "length"), a.limit);
print(js::keys(a).sort().join());
