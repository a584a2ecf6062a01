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
    if js::has(content, ".agency") && js::has(content, "arango") { content } else { js::property(content, "agency") }
}

fn readDump() {
    readDump(())
}

// reading - end ---------------------------------------------------------------

// arguments -------------------------------------------------------------------
fn getValue(name, args) {
    let found = args.find(js::function(|function__, x| js::identical(js::property(x, "name"), name), #{ length: 1 }));
    if found == () {
        fatal(`no argument is called '${js::text(name)}'`);
    }
    js::property(found, "value")
}

// arguments - end -------------------------------------------------------------

fn extractServers(info, dump) {
    let health = js::property(dump.arango.Supervision, "Health");
    info.servers = #{};
    info.primaries = #{};
    js::each(health, js::function(|function__, server, id| {
        let entry = js::object(#{
            endpoint: js::property(server, "Endpoint"),
            id: id,
            shortName: js::property(server, "ShortName"),
            status: js::property(server, "Status"),
        });
        info.servers[id] = entry;
        if id.substr(0, 4) == "PRMR" {
            info.primaries[id] = entry;
        }
    }, #{ length: 2, constructor: true }));
    ()
}

fn extractCollections(info, dump) {
    info.collections = #{};
    info.zombies = [];
    js::each(js::property(dump.arango.Plan, "Collections"), js::function(|function__, collections, database| {
        js::each(collections, js::function(|function__, collection, cid| {
            if js::property(collection, "name") == () && js::property(collection, "id") == () {
                info.zombies.push(#{ cid: cid, data: collection, database: database });
                return;
            }
            info.collections[`${database}/${js::text(js::property(collection, "name"))}`] = #{
                cid: cid,
                database: database,
                follows: js::or(js::property(collection, "distributeShardsLike"), ""),
                shards: js::property(collection, "shards"),
                writeConcern: if js::truthy(js::property(collection, "writeConcern")) {
                    js::property(collection, "writeConcern")
                } else {
                    1
                },
            };
        }, #{ length: 2, constructor: true }));
        ()
    }, #{ length: 2, constructor: true }));
    ()
}
