// agencysh run --simulated=3,3,1 --seed 1 scripts/incidents.rhai -- INCIDENT DIR
//
// Reproduces an incident from docs/guides/runbooks.md on a small shop, and dumps the agency to DIR/INCIDENT.zip. Then
// it follows the runbook's remedy, and dumps it again to DIR/INCIDENT-solved.zip.

/// Creates the database. `carts` has a single copy, `products` one on each of the three DB-servers.
fn open_shop() {
    db::create_database("shop", #{ replicationFactor: 2 });
    db::use_database("shop");

    let layouts = [
        #{ name: "orders", shards: 3, replicas: 2 },
        #{ name: "customers", shards: 2, replicas: 2 },
        #{ name: "products", shards: 1, replicas: 3 },
        #{ name: "carts", shards: 1, replicas: 1 },
    ];
    for layout in layouts {
        let properties = #{ numberOfShards: layout.shards, replicationFactor: layout.replicas };
        let collection = db::create(layout.name, properties);
        for number in 0..20 {
            collection.insert(#{ _key: `${number}` });
        }
    }

    time::sleep(60);
}

/// The first shard of a collection, with its servers: the leader first.
fn first_shard(collection) {
    let shard = db::collection(collection).shards()[0];
    let servers = [shard.leader()] + shard.followers();
    #{ name: shard.name, servers: servers.map(|server| server.id) }
}

/// The id of a DB-server that is none of these.
fn other_server(servers) {
    cluster::servers("dbserver").map(|server| server.id).find(|id| !servers.contains(id))
}

/// Asks to move the leader of an `orders` shard, and returns both servers.
fn move_orders() {
    let shard = first_shard("orders");
    let move = #{
        database: "shop", collection: "orders", shard: shard.name,
        fromServer: shard.servers[0], toServer: other_server(shard.servers),
    };
    arango::post("/_db/_system/_admin/cluster/moveShard", move);
    move
}

fn clean_out(server) {
    arango::post("/_db/_system/_admin/cluster/cleanOutServer", #{ server: server });
}

// Each incident returns its remedy.

fn only_copy_lost() {
    let server = cluster::find(first_shard("carts").servers[0]);
    server.kill();
    time::sleep(250);
    || server.restart()
}

fn failover() {
    let server = cluster::find(other_server(first_shard("carts").servers));
    server.kill();
    time::sleep(250);
    || server.restart()
}

fn move_hangs() {
    // The destination sends its heartbeats, but cannot fetch the documents.
    let shard = first_shard("orders");
    cluster::cut(other_server(shard.servers), shard.servers[0]);
    move_orders();
    time::sleep(970);
    || cluster::heal()
}

fn no_free_server() {
    let server = cluster::find("DBServer0003").id;
    clean_out(server);
    time::sleep(130);
    || {
        cluster::add_dbserver();
        clean_out(server);
    }
}

fn maintenance_left_on() {
    arango::put("/_db/_system/_admin/cluster/maintenance", 86400);
    time::sleep(120);
    move_orders();
    time::sleep(970);
    || agency::remove("Supervision/Maintenance")
}

fn no_quorum() {
    let leader = cluster::leader();
    let lost = [leader, cluster::servers("agent").find(|agent| agent != leader)];
    for agent in lost {
        agent.kill();
    }
    time::sleep(180);
    || lost.for_each(|| this.restart())
}

fn save(folder, name) {
    let taken = dump::agency(cluster::current(), #{ output: `${folder}/` });
    fs::rename(taken.archive, `${folder}/${name}.zip`);
}

let incidents = #{
    "only-copy-lost": only_copy_lost, "failover": failover, "move-hangs": move_hangs,
    "no-free-server": no_free_server, "maintenance-left-on": maintenance_left_on, "no-quorum": no_quorum,
};

let arguments = env::args();
if arguments.len() != 2 || !incidents.contains(arguments[0]) {
    term::note(`expected INCIDENT DIR; the incidents are ${incidents.keys().join(", ")}`);
    exit(2);
}

let name = arguments[0];
let folder = arguments[1];

open_shop();
let remedy = incidents[name].call();
save(folder, name);

remedy.call();
time::sleep(30);
save(folder, `${name}-solved`);
