// needs: agents
// A class that reads and changes the tree, and survives other writers.

import "arangosh/internal" as internal;

let env = internal::get_env();

let AgencyManager = js::class("AgencyManager", js::object(#{
    constructor: |info| {
        this.agents = info.arangods.filter(|one| one.instanceRole == "agent");
        this.redirects = 0;
    },

    askAgent: |agent, path, method, body| {
        let body = body ?? js::NULL;
        loop {
            let reply = internal::download(
                js::add(agent.url, path),
                if body == js::NULL { "" } else { js::stringify(body) },
                js::object(#{
                    followRedirects: false,
                    method: method,
                    returnBodyOnError: true,
                })
            );
            if !js::identical(reply.code, 307) {
                return reply;
            }
            let url = reply.headers.location;
            agent = this.agents.filter(|one| { url.search(one.url) == 0 })[0];
            this.redirects = js::increment(this.redirects);
        }
    },

    post: |operation, body| {
        let reply = this.askAgent(this.agents[0], `/_api/agency/${js::text(operation)}`, "POST", body);
        if !js::identical(reply.code, 200) {
            let error = js::error(`${js::text(operation)}: ${js::text(reply.code)}`);
            error.code = reply.code;
            throw error;
        }
        js::parse(reply.body)
    },

    getAt: |key| {
        let node = this.post("read", [[`/arango/${js::text(key)}`]])[0];
        for part in js::chain(["arango"], js::split(key, "/").filter(|p| p)) {
            if node == () {
                return ();
            }
            node = js::property(node, part);
        }
        node
    },

    set: |key, value| {
        this.post("write", [[js::from_entries([[`/arango/${js::text(key)}`, #{ "new": value, op: "set" }]])]])
    },

    remove: |key| {
        this.post("write", [[js::from_entries([[`/arango/${js::text(key)}`, #{ op: "delete" }]])]])
    },

    add: |key, delta| {
        let path = `/arango/${js::text(key)}`;
        loop {
            let old = this.getAt(key);
            if js::truthy(this.beforeWrite) {
                this.beforeWrite(old);
            }
            try {
                this.post("write", [[
                    js::from_entries([[path, #{ "new": js::add(old, delta), op: "set" }]]),
                    js::from_entries([[path, #{ old: old }]]),
                ]]);
                return old;
            } catch (ex) {
                let ex = js::caught(ex);
                if !js::identical(ex.code, 412) {
                    throw ex;
                }
                print("another one was faster");
            }
        }
    },
}));

const manager = js::construct(AgencyManager, js::parse(env.INSTANCEINFO));
js::finally(|| {
    global::manager.set("Case/counter", 10);
    global::manager.set("Case/names", ["a"]);
    js::print_line(
        global::manager.getAt("Case/counter"),
        global::manager.getAt("Case/names"),
        global::manager.getAt("Case/missing/below") == ()
    );
    js::print_line(global::manager.add("Case/counter", 5), global::manager.getAt("Case/counter"));

    let disturbed = false;
    js::set_member(manager, "beforeWrite", |old| {
        if !disturbed {
            disturbed = true;
            global::manager.set("Case/counter", js::add(old, 100));
        }
        ()
    });
    js::print_line(global::manager.add("Case/counter", 1), global::manager.getAt("Case/counter"));
    try {
        global::manager.post("write", #{ wrong: true });
    } catch (ex) {
        let ex = js::caught(ex);
        js::print_line(ex.message);
    }
}, || {
    global::manager.remove("Case");
});
print(global::manager.getAt("Case") == (), js::keys(global::manager.getAt("Supervision/Health")).length > 0);

let configs = global::manager.agents.map(
    |agent| js::parse(global::manager.askAgent(agent, "/_api/agency/config", "GET").body)
);
const leaders = configs.reduce(
    |ids, config| if ids.includes(config.leaderId) { ids } else { js::chain(ids, [config.leaderId]) },
    []
);
print(leaders.length, configs.every(|config| config.configuration.pool.hasOwnProperty(leaders[0])));
