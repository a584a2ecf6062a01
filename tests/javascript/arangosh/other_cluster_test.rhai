//! arangosh's managers never replace a server of another cluster by their own one of the same name.

import "arangosh/agency_mgr" as agencyMgr;
import "arangosh/instance_manager" as instanceManager;

fn cluster() {
    #{ agents: 1, dbservers: 1, coordinators: 1 }
}

fn launch_other() { cluster::launch(#{ agents: 1, dbservers: 1, coordinators: 1 }) }

fn refused(action, text) {
    try {
        action.call();
    } catch (error) {
        assert::contains(errors::text(error), text);
        return;
    }
    assert::fail("nothing was thrown");
}

fn test_a_server_leads_to_its_cluster_or_is_refused() {
    let other = launch_other();
    let entry = other.snapshot().arangods[1];
    for server in [entry, js::value(entry), #{ name: entry.name, id: entry.id }] {
        refused(|| instanceManager::stopServerWaitFailed(server), "unknown server");
    }
    let agent = js::object(#{ url: other.find("agent1").url });
    refused(|| agencyMgr::getAnyAgent(agent, "/_api/agency/config", "GET"), "no agent");

    other.find("dbserver1").suspend();
    instanceManager::continueServerWaitOk(other.find("dbserver1"));
    assert::equal(other.find("dbserver1").state(), "running");
}

fn test_a_member_cannot_name_another_agency() {
    let other = launch_other();
    let url = other.find("agent1").url;
    let manager = js::require("arangosh/agency_mgr");
    let changes = [
        [manager, "agencyInstances", js::list([js::object(#{ url: url })])],
        [manager, "urls", js::list([url])],
        [manager.agencyInstances[0], "url", url],
    ];
    for change in changes {
        refused(|| js::set_member(change[0], change[1], change[2]), "outside the run's cluster");
    }
    refused(|| agencyMgr::setFromStructure(js::value(other.snapshot().agencyConfig)), "outside the run's cluster");
    assert::equal(js::plain(manager.urls), [cluster::find("agent1").url]);
}

fn test_reconnect_uses_the_assigned_endpoint() {
    let manager = js::require("arangosh/instance_manager");
    let former = manager.endpoint;
    let coordinator = launch_other().find("coordinator1");
    manager.endpoint = coordinator.endpoint;
    instanceManager::reconnect();
    let reached = http::endpoint_to_url(arango::endpoint());

    manager.endpoint = former;
    instanceManager::reconnect();
    assert::equal(reached, coordinator.url);
}
