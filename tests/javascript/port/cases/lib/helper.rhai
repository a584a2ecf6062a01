import "arangosh/fs" as fs;

fn fatal(message) {
    print(`FATAL: ${js::text(message)}`);
    throw js::error(message);
}

// reading ---------------------------------------------------------------------
fn readJsonFile(file, mustExist) {
    let mustExist = mustExist ?? false;
    if file == () || !fs::isFile(file) {
        if js::truthy(mustExist) {
            fatal(`cannot read the file ${js::text(file)}`);
        }
        return ();
    }
    js::parse(fs::read(file))
}

fn readJsonFile(file) {
    readJsonFile(file, ())
}

fn readJsonFile() {
    readJsonFile((), ())
}

fn readDump(file) {
    let content = readJsonFile(
        if js::truthy(file) { file } else { fs::join(js::list([js::script_dir(), "..", "data", "dump.json"])) },
        true
    );
    if js::has(content, ".agency") && js::has(content, "arango") { content } else { content.agency }
}

fn readDump() {
    readDump(())
}

// reading - end ---------------------------------------------------------------

// arguments -------------------------------------------------------------------
fn getValue(name, args) {
    let found = args.find(|x| js::identical(x.name, name));
    if found == () {
        fatal(`no argument is called '${js::text(name)}'`);
    }
    found.value
}

// arguments - end -------------------------------------------------------------

fn extractServers(info, dump) {
    let health = dump.arango.Supervision.Health;
    info.servers = #{};
    info.primaries = #{};
    js::each(health, |server, id| {
        let entry = js::object(#{
            endpoint: server.Endpoint,
            id: id,
            shortName: server.ShortName,
            status: server.Status,
        });
        info.servers[id] = entry;
        if id.substr(0, 4) == "PRMR" {
            info.primaries[id] = entry;
        }
    });
    ()
}

fn extractCollections(info, dump) {
    info.collections = #{};
    info.zombies = [];
    js::each(dump.arango.Plan.Collections, |collections, database| {
        js::each(collections, |collection, cid| {
            if js::property(collection, "name") == () && js::property(collection, "id") == () {
                info.zombies.push(#{ cid: cid, data: collection, database: database });
                return;
            }
            info.collections[`${database}/${js::text(collection.name)}`] = #{
                cid: cid,
                database: database,
                follows: js::or(js::property(collection, "distributeShardsLike"), ""),
                shards: collection.shards,
                writeConcern: if js::truthy(js::property(collection, "writeConcern")) {
                    collection.writeConcern
                } else {
                    1
                },
            };
        });
        ()
    });
    ()
}
