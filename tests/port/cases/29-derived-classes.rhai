let Check = js::function(js::class("Check", js::object(#{
    constructor: js::function(|function__, name| {
        this.name = name;
        this.problems = [];
    }, #{ name: "new Check", length: 1 }),

    "static count": js::function(|function__, checks| {
        checks.reduce(
            js::function(|function__, sum, check| js::add(sum, js::property(check.problems, "length")), #{ length: 2 }),
            0
        )
    }, #{ name: "count", length: 1 }),

    "get good": js::function(
        |function__| { js::identical(js::property(this.problems, "length"), 0) },
        #{ name: "good" }
    ),

    look: js::function(|function__, tree| {
        throw js::error(`look is missing in ${js::text(js::property(this, "name"))}`);
    }, #{ name: "look", length: 1 }),

    run: js::function(|function__, tree| {
        this.problems = [];
        this.look(tree);
        js::property(this, "good")
    }, #{ name: "run", length: 1 }),

    toString: js::function(|function__| {
        `${js::text(js::property(this, "name"))}: ${(if js::truthy(js::property(this, "good")) { "good" } else { this.problems.join(", ") })}`
    }, #{ name: "toString" }),
})), #{ name: "Check", length: 1, constructor: true });

let VersionCheck = js::function(js::class("VersionCheck", Check, #{
    constructor: js::function(|function__, least| {
        js::call_super(Check, "constructor", this, "version");
        this.least = least;
    }, #{ name: "new VersionCheck", length: 1 }),

    look: js::function(|function__, tree| {
        if js::less(js::property(tree, "version"), js::property(this, "least")) {
            this.problems.push(
                `${js::text(js::property(tree, "version"))} is below ${js::text(js::property(this, "least"))}`
            );
        }
        ()
    }, #{ name: "look", length: 1 }),
}), #{ name: "VersionCheck", length: 1, constructor: true });

let ServerCheck = js::function(js::class("ServerCheck", Check, #{
    constructor: js::function(|function__| {
        js::call_super(Check, "constructor", this, "servers");
        ()
    }, #{ name: "new ServerCheck" }),

    look: js::function(|function__, tree| {
        for id in js::keys(js::property(tree, "servers")).sort() {
            if js::property(tree.servers, id) != "GOOD" {
                this.problems.push(id);
            }
        }
    }, #{ name: "look", length: 1 }),

    toString: js::function(|function__| {
        js::call_super(Check, "toString", this).toUpperCase()
    }, #{ name: "toString" }),
}), #{ name: "ServerCheck", constructor: true });

let checks = js::list([js::construct(VersionCheck, 5), js::construct(ServerCheck)]);
const tree = js::object(#{ servers: #{ a: "GOOD", b: "BAD", c: "FAILED" }, version: 3 });
js::print_line(checks.map(js::function(|function__, check| check.run(tree), #{ length: 1 })));
checks.forEach(js::function(|function__, check| { js::print_line(check.toString()); }, #{ length: 1 }));
print(`${js::text(checks[0])}`, `${js::text(checks[1])}`);
js::print_line(Check.count(checks));

tree.version = 6;
tree.servers = #{};
js::print_line(checks.every(js::function(|function__, check| check.run(tree), #{ length: 1 })), Check.count(checks));
print(js::instance_of(checks[0], Check), js::instance_of(checks[0], ServerCheck));
try {
    js::construct(Check, "plain").run(tree);
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "message"));
}
