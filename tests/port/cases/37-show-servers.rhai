let exports = js::property(js::current_module(), "exports");
exports.name = "show-servers";
exports.group = "standalone tasks";
exports.args = [
    js::object(#{
        name: "agency-dump",
        optional: true,
        type: "jsonfile",
        description: "what an agency has, as a file",
    }),
];
exports.description = "Lists the servers of a cluster.";
exports.selfTests = ["arango", "db"];
exports.info = `

Lists the servers of a cluster
with what they are used for.
`;

exports.run = js::function(|function__, extra, args| {
    // modules
    let helper = js::require("./lib/helper");
    let Table = js::require("./lib/table");

    // variables
    let dump = helper.readDump(helper.getValue("agency-dump", args));
    let info = js::object();
    helper.extractServers(info, dump);

    let leads = js::object();
    let follows = js::object();
    js::each(js::property(dump.arango.Plan, "Collections"), js::function(|function__, database| {
        js::each(database, js::function(|function__, collection| {
            js::each(js::property(collection, "shards"), js::function(|function__, servers| {
                leads[js::property(servers, 0)] = js::add(js::or(leads[js::property(servers, 0)], 0), 1);
                let i = 1;
                while js::less(i, js::property(servers, "length")) {
                    follows[js::property(servers, i)] = js::add(js::or(follows[js::property(servers, i)], 0), 1);
                    i += 1;
                }
            }, #{ length: 1, constructor: true }));
            ()
        }, #{ length: 1, constructor: true }));
        ()
    }, #{ length: 1, constructor: true }));

    let table = js::construct(Table, "Servers");
    table.setHeading("ID", "Short Name", "Status", "Leads", "Follows");
    for id in js::sort_by(js::keys_of(info.servers)) {
        let server = js::property(info.servers, id);
        let status = js::property(server, "status");
        if js::has(js::property(dump.arango.Target, "FailedServers"), id) {
            status = "FAILED";
        } else if js::includes(js::property(dump.arango.Target, "CleanedServers"), id) {
            status = "CLEANED";
        }
        if !js::truthy(js::property(info.primaries, id)) {
            table.addRow(id, js::property(server, "shortName"), status);
        } else {
            table.addRow([
                id,
                js::property(server, "shortName"),
                status,
                js::or(leads[id], 0),
                js::or(follows[id], 0),
            ]);
        }
    }

    print();
    js::print_line(table.toString());
    print();
    print(
        `${js::filter(info.primaries, #{ status: "GOOD" }).length}` + " of " + js::size(info.primaries)
            + " DB-servers are good"
    );
}, #{ length: 2, constructor: true });

if js::greater(js::property(exports.selfTests, "length"), 0) {
    js::print_line(js::apply_method(exports.info, "trim", []));
    exports.run(#{}, js::property(exports, "args"));
}
