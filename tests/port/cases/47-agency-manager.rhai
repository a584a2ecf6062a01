// needs: agents
// A class that reads and changes the tree, and survives other writers.

import "arangosh/internal" as internal;

let env = internal::get_env();

let AgencyManager = js::function(js::class("AgencyManager", js::object(#{
    constructor: js::function(|function__, info| {
        this.agents = info.arangods.filter(
            js::function(|function__, one| js::property(one, "instanceRole") == "agent", #{ length: 1 })
        );
        this.redirects = 0;
    }, #{ name: "new AgencyManager", length: 1 }),

    askAgent: js::function(|function__, agent, path, method, body| {
        let body = body ?? js::NULL;
        loop {
            let reply = internal::download(
                js::add(js::property(agent, "url"), path),
                if body == js::NULL { "" } else { js::stringify(body) },
                js::object(#{
                    followRedirects: false,
                    method: method,
                    returnBodyOnError: true,
                })
            );
            if !js::identical(js::property(reply, "code"), 307) {
                return reply;
            }
            let url = js::property(reply.headers, "location");
            agent = this.agents.filter(
                js::function(|function__, one| { url.search(js::property(one, "url")) == 0 }, #{ length: 1 })
            )[0];
            this.redirects = js::increment(this.redirects);
        }
    }, #{ name: "askAgent", length: 3 }),

    post: js::function(|function__, operation, body| {
        let reply = this.askAgent(js::property(this.agents, 0), `/_api/agency/${js::text(operation)}`, "POST", body);
        if !js::identical(js::property(reply, "code"), 200) {
            let error = js::error(`${js::text(operation)}: ${js::text(js::property(reply, "code"))}`);
            error.code = js::property(reply, "code");
            throw error;
        }
        js::parse(js::property(reply, "body"))
    }, #{ name: "post", length: 2 }),

    getAt: js::function(|function__, key| {
        let node = js::property(this.post("read", [[`/arango/${js::text(key)}`]]), 0);
        for part in js::chain(["arango"], js::split(key, "/").filter(js::function(|function__, p| p, #{ length: 1 }))) {
            if node == () {
                return ();
            }
            node = js::property(node, part);
        }
        node
    }, #{ name: "getAt", length: 1 }),

    set: js::function(|function__, key, value| {
        this.post("write", [[js::from_entries([[`/arango/${js::text(key)}`, #{ "new": value, op: "set" }]])]])
    }, #{ name: "set", length: 2 }),

    remove: js::function(|function__, key| {
        this.post("write", [[js::from_entries([[`/arango/${js::text(key)}`, #{ op: "delete" }]])]])
    }, #{ name: "remove", length: 1 }),

    add: js::function(|function__, key, delta| {
        let path = `/arango/${js::text(key)}`;
        loop {
            let old = this.getAt(key);
            if js::truthy(js::property(this, "beforeWrite")) {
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
                if !js::identical(js::property(ex, "code"), 412) {
                    throw ex;
                }
                print("another one was faster");
            }
        }
    }, #{ name: "add", length: 2 }),
})), #{ name: "AgencyManager", length: 1, constructor: true });

const manager = js::construct(AgencyManager, js::parse(js::property(env, "INSTANCEINFO")));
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
    js::set_member(manager, "beforeWrite", js::function(|function__, old| {
        if !disturbed {
            disturbed = true;
            global::manager.set("Case/counter", js::add(old, 100));
        }
        ()
    }, #{ length: 1 }));
    js::print_line(global::manager.add("Case/counter", 1), global::manager.getAt("Case/counter"));
    try {
        global::manager.post("write", #{ wrong: true });
    } catch (ex) {
        let ex = js::caught(ex);
        js::print_line(js::property(ex, "message"));
    }
}, || {
    global::manager.remove("Case");
});
print(global::manager.getAt("Case") == (), js::keys(global::manager.getAt("Supervision/Health")).length > 0);

let configs = global::manager.agents.map(
    js::function(
        |function__, agent| js::parse(
            js::property(global::manager.askAgent(agent, "/_api/agency/config", "GET"), "body")
        ),
        #{ length: 1 }
    )
);
const leaders = configs.reduce(
    js::function(
        |function__, ids, config| if ids.includes(js::property(config, "leaderId")) {
            ids
        } else {
            js::chain(ids, [js::property(config, "leaderId")])
        },
        #{ length: 2 }
    ),
    []
);
print(
    leaders.length,
    configs.every(
        js::function(|function__, config| config.configuration.pool.hasOwnProperty(leaders[0]), #{ length: 1 })
    )
);
