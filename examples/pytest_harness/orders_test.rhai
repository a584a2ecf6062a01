fn test_documents_outlast_a_restart() {
    let orders = db::create("orders", #{ waitForSync: true });
    orders.insert(#{ _key: "first" });

    rig::restart_storage();
    wait::poll(|| orders.count() == 1);
    orders.drop();
}

fn test_the_servers_are_those_of_the_harness() {
    let expected = if rig::mode() == "single" { 1 } else { 3 };
    assert::equal(cluster::servers().len(), expected);
}
