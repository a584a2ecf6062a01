let Check = js::class("Check", js::object(#{
    constructor: |name| {
        this.name = name;
        this.problems = [];
    },

    "static count": |checks| {
        checks.reduce(|sum, check| sum + check.problems.length, 0)
    },

    "get good": || { this.problems.length == 0 },

    look: |tree| {
        throw js::error(`look is missing in ${js::text(this.name)}`);
    },

    run: |tree| {
        this.problems = [];
        this.look(tree);
        this.good
    },

    toString: || {
        `${js::text(this.name)}: ${(if js::truthy(this.good) { "good" } else { this.problems.join(", ") })}`
    },
}));

let VersionCheck = js::class("VersionCheck", Check, #{
    constructor: |least| {
        js::call_super(Check, "constructor", this, "version");
        this.least = least;
    },

    look: |tree| {
        if js::less(tree.version, this.least) {
            this.problems.push(`${js::text(tree.version)} is below ${js::text(this.least)}`);
        }
        ()
    },
});

let ServerCheck = js::class("ServerCheck", Check, #{
    constructor: || {
        js::call_super(Check, "constructor", this, "servers");
        ()
    },

    look: |tree| {
        for id in js::keys(tree.servers).sort() {
            if tree.servers[id] != "GOOD" {
                this.problems.push(id);
            }
        }
    },

    toString: || {
        js::call_super(Check, "toString", this).toUpperCase()
    },
});

let checks = js::list([js::construct(VersionCheck, 5), js::construct(ServerCheck)]);
const tree = js::object(#{ servers: #{ a: "GOOD", b: "BAD", c: "FAILED" }, version: 3 });
js::print_line(checks.map(|check| check.run(tree)));
checks.forEach(|check| { js::print_line(check.toString()); });
print(`${js::text(checks[0])}`, `${js::text(checks[1])}`);
js::print_line(Check.count(checks));

tree.version = 6;
tree.servers = #{};
js::print_line(checks.every(|check| check.run(tree)), Check.count(checks));
print(js::instance_of(checks[0], Check), js::instance_of(checks[0], ServerCheck));
try {
    js::construct(Check, "plain").run(tree);
} catch (e) {
    let e = js::caught(e);
    js::print_line(e.message);
}
