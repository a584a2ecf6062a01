// A server as a class, and a class that looks after several.

let nextPort = 8529;
const State = js::object(#{ RUNNING: "running", STOPPED: "stopped", SUSPENDED: "suspended" });

const Server = js::function(js::class("Server", js::object(#{
    constructor: js::function(|function__, name, role, options| {
        let options = options ?? js::object();
        this.name = name;
        this.role = role;
        this.port = { nextPort += 1; nextPort - 1 };
        this.state = State.STOPPED;
        this.history = [];
        this.options = options;
    }, #{ name: "new Server", length: 2 }),

    "get endpoint": js::function(|function__| {
        `tcp://127.0.0.1:${js::text(js::property(this, "port"))}`
    }, #{ name: "endpoint" }),

    isRole: js::function(|function__, role| {
        js::identical(js::property(this, "role"), role)
    }, #{ name: "isRole", length: 1 }),

    change: js::function(|function__, state| {
        this.history.push(state);
        this.state = state;
    }, #{ name: "change", length: 1 }),

    start: js::function(|function__| {
        if !js::identical(js::property(this, "state"), State.STOPPED) {
            throw js::error(`${js::text(js::property(this, "name"))} is ${js::text(js::property(this, "state"))}`);
        }
        this.change(State.RUNNING);
        ()
    }, #{ name: "start" }),

    stop: js::function(|function__| { this.change(State.STOPPED); () }, #{ name: "stop" }),
})), #{ name: "Server", length: 2, constructor: true });

let Manager = js::function(js::class("Manager", js::object(#{
    constructor: js::function(|function__, counts| {
        this.servers = [];
        for role in js::keys(counts).sort() {
            let i = 1;
            while js::at_most(i, js::property(counts, role)) {
                js::apply_method(this.servers, "push", [js::construct(Server, role + i, role)]);
                i += 1;
            }
        }
    }, #{ name: "new Manager", length: 1 }),

    startAll: js::function(|function__| {
        this.servers.forEach(js::function(|function__, server| { server.start(); }, #{ length: 1 }));
        this
    }, #{ name: "startAll" }),

    byRole: js::function(|function__, role| {
        this.servers.filter(js::function(|function__, s| s.isRole(role), #{ length: 1 }))
    }, #{ name: "byRole", length: 1 }),

    find: js::function(|function__, name| {
        let found = this.servers.find(
            js::function(|function__, s| js::identical(js::property(s, "name"), name), #{ length: 1 })
        );
        if !js::truthy(found) {
            throw js::error(`no server ${js::text(name)}`);
        }
        found
    }, #{ name: "find", length: 1 }),

    restart: js::function(|function__, name| {
        let server = this.find(name);
        server.stop();
        server.start();
        js::property(server.history, "length")
    }, #{ name: "restart", length: 1 }),

    summary: js::function(|function__| {
        let counts = js::object();
        this.servers.forEach(
            js::function(
                |function__, server| {
                    let state = js::property(server, "state");
                    counts[state] = js::add(js::or(counts[state], 0), 1);
                },
                #{ length: 1 }
            )
        );
        counts
    }, #{ name: "summary" }),
})), #{ name: "Manager", length: 1, constructor: true });

const cluster = js::construct(Manager, #{ agent: 1, dbserver: 2 });
js::print_line(global::cluster.summary());
global::cluster.startAll();
js::print_line(global::cluster.summary(), global::cluster.restart("dbserver2"));
js::print_line(
    js::property(global::cluster.find("dbserver1"), "endpoint"),
    global::cluster.byRole("agent").map(js::function(|function__, s| js::property(s, "port"), #{ length: 1 }))
);

const one = global::cluster.find("agent1");
global::one.change(State.SUSPENDED);
js::print_line(global::cluster.summary());
for action in [
    js::function(|function__| global::cluster.restart("nobody"), #{}),
    js::function(|function__| global::one.start(), #{}),
] {
    try {
        js::invoke(action);
    } catch (e) {
        let e = js::caught(e);
        js::print_line(js::property(e, "message"));
    }
}
js::print_line(
    global::cluster.servers.map(js::function(|function__, s| js::property(s.history, "length"), #{ length: 1 })),
    js::typeof(Server),
    js::instance_of(one, Server)
);
