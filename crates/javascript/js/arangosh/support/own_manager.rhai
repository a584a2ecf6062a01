//! Creates the `agencyMgr` of a team's own `agency.js`, as ArangoDB's framework would.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/own_manager" as own_manager;
//! let exports = js::object(#{ agencyMgr: js::object() });
//! let manager = own_manager::create(exports, js::require("arangosh/instance_manager"));
//! assert::equal(js::size(manager.urls), cluster::servers("agent").len());
//! ```

// The members that the framework fills in while it starts the agents.
const AGENT_MEMBERS = ["agencyInstances", "urls", "endpoints"];

/// Returns an instance of the class that a module exports, for the servers of our instance manager.
///
/// `own_manager::create(exports: Object, instance_manager: Object) -> Object`
fn create(exports, instance_manager) {
    let exported = js::get(exports, "agencyMgr");
    if !js::is_object(exported) && js::typeof(exported) != "function" {
        throw js::error("it exports no class agencyMgr");
    }

    let manager = exported;
    if js::typeof(exported) == "function" {
        let options = instance_manager.options;
        options.agencySupervision = cluster::capabilities().supervision ?? true;
        manager = js::construct(exported, options, instance_manager);
    }
    for name in global::AGENT_MEMBERS {
        forward(manager, name, js::require("arangosh/agency_mgr"));
    }
    js::set_member(manager, "agencyEndpoint", manager.endpoints[0] ?? "");
    js::set_member(manager, "agentsLaunched", js::size(manager.urls));
    manager
}

/// Lets a member have the present value of that of `source`, so that it follows the servers, until it is assigned.
private fn forward(manager, name, source) {
    js::define_property(manager, name, #{
        configurable: true,
        enumerable: true,
        get: || js::get(source, name),
        set: |value| { js::define_property(manager, name, #{ value: value, writable: true }); },
    });
}
