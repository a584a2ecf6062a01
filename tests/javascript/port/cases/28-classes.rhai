// A server as a class, and a class that looks after several.

let nextPort = 8529;
const State = js::object(#{ RUNNING: "running", STOPPED: "stopped", SUSPENDED: "suspended" });

const Server = js::class("Server", js::object(#{
    constructor: |name, role, options| {
        let options = options ?? js::object();
        this.name = name;
        this.role = role;
        this.port = { nextPort += 1; nextPort - 1 };
        this.state = State.STOPPED;
        this.history = [];
        this.options = options;
    },

    "get endpoint": || {
        `tcp://127.0.0.1:${js::text(this.port)}`
    },

    isRole: |role| {
        js::identical(this.role, role)
    },

    change: |state| {
        this.history.push(state);
        this.state = state;
    },

    start: || {
        if !js::identical(this.state, State.STOPPED) {
            throw js::error(`${this.name} is ${this.state}`);
        }
        this.change(State.RUNNING);
        ()
    },

    stop: || { this.change(State.STOPPED); () },
}));

let Manager = js::class("Manager", js::object(#{
    constructor: |counts| {
        this.servers = [];
        for role in js::keys(counts).sort() {
            let i = 1;
            while js::at_most(i, counts[role]) {
                js::apply_method(this.servers, "push", [js::construct(Server, `${role}${i}`, role)]);
                i += 1;
            }
        }
    },

    startAll: || {
        this.servers.forEach(|server| { server.start(); });
        this
    },

    byRole: |role| {
        this.servers.filter(|s| s.isRole(role))
    },

    find: |name| {
        let found = this.servers.find(|s| js::identical(s.name, name));
        if !js::truthy(found) {
            throw js::error(`no server ${name}`);
        }
        found
    },

    restart: |name| {
        let server = this.find(name);
        server.stop();
        server.start();
        server.history.length
    },

    summary: || {
        let counts = js::object();
        this.servers.forEach(
            |server| { let state = server.state; counts[state] = js::add(js::or(counts[state], 0), 1); }
        );
        counts
    },
}));

const cluster = js::construct(Manager, #{ agent: 1, dbserver: 2 });
js::print_line(cluster.summary());
cluster.startAll();
js::print_line(cluster.summary(), cluster.restart("dbserver2"));
js::print_line(cluster.find("dbserver1").endpoint, cluster.byRole("agent").map(|s| s.port));

const one = cluster.find("agent1");
one.change(State.SUSPENDED);
js::print_line(cluster.summary());
for action in [|| cluster.restart("nobody"), || one.start()] {
    try {
        js::invoke(action);
    } catch (e) {
        let e = js::caught(e);
        js::print_line(e.message);
    }
}
js::print_line(cluster.servers.map(|s| s.history.length), js::typeof(Server), js::instance_of(one, Server));
