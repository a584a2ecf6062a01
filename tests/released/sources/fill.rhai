// Fills a cluster with what the tests look for.

agency::set("Shop", #{ name: "Café \"Ada\"", open: true, prices: [1, 2.5, ()], note: "keep" });
agency::set("Shop/serial", json::parse("18446744073709551615"));

// The agent compacts its log meanwhile, so that its directory has a snapshot and later entries.
for visit in 0..150 {
    agency::increment("Shop/visits");
}

for version in ["1", "2"] {
    db::create_database(`shop${version}`, #{ replicationVersion: version });
    let orders = db::create("orders", #{ numberOfShards: 2, replicationFactor: 2 }, #{ database: `shop${version}` });
    orders.insert([#{ _key: "a", coins: 3 }, #{ _key: "b", coins: 8 }, #{ _key: "c", coins: 5 }]);
    orders.update("a", #{ paid: true });
    orders.remove("c");
}
