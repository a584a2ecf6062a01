// The fields of a subclass are set after the constructor of its parent.

let Server = js::class("Server", js::object(#{
    role: "none",
    constructor: |id| { this.id = id; this.port = 0; },
    "static kind": || { "server" },
}));
let Agent = js::class("Agent", Server, js::object(#{
    port: 8531,
    "field label": || `agent ${js::text(this.id)}`,
    "static kind": || { `${js::text(js::call_super(Server, "kind", this))} of the agency` },
}));
let Leader = js::class("Leader", Agent, js::object(#{
    "field title": || `leading ${js::text(this.label)}`,
    constructor: || { js::call_super(Agent, "constructor", this, "A"); this.role = this.title; },
}));
let Timeout = js::class("Timeout", "Error", js::object(#{
    name: "Timeout",
    constructor: || { js::call_super("Error", "constructor", this, "too late"); () },
}));
js::print_line(js::stringify(js::construct(Leader)), Leader.kind(), js::text(js::construct(Timeout)));
