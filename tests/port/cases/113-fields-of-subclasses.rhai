// The fields of a subclass are set after the constructor of its parent.

let Server = js::function(js::class("Server", js::object(#{
    role: "none",
    constructor: js::function(|function__, id| { this.id = id; this.port = 0; }, #{ name: "new Server", length: 1 }),
    "static kind": js::function(|function__| { "server" }, #{ name: "kind" }),
})), #{ name: "Server", length: 1, constructor: true });
let Agent = js::function(js::class("Agent", Server, js::object(#{
    port: 8531,
    "field label": js::function(
        |function__| `agent ${js::text(js::property(this, "id"))}`,
        #{ name: "label", constructor: true }
    ),
    "static kind": js::function(
        |function__| { `${js::text(js::call_super(Server, "kind", this))} of the agency` },
        #{ name: "kind" }
    ),
})), #{ name: "Agent", constructor: true });
let Leader = js::function(js::class("Leader", Agent, js::object(#{
    "field title": js::function(
        |function__| `leading ${js::text(js::property(this, "label"))}`,
        #{ name: "title", constructor: true }
    ),
    constructor: js::function(
        |function__| { js::call_super(Agent, "constructor", this, "A"); this.role = js::property(this, "title"); },
        #{ name: "new Leader" }
    ),
})), #{ name: "Leader", constructor: true });
let Timeout = js::function(js::class("Timeout", "Error", js::object(#{
    name: "Timeout",
    constructor: js::function(
        |function__| { js::call_super("Error", "constructor", this, "too late"); () },
        #{ name: "new Timeout" }
    ),
})), #{ name: "Timeout", constructor: true });
js::print_line(js::stringify(js::construct(Leader)), Leader.kind(), js::text(js::construct(Timeout)));
