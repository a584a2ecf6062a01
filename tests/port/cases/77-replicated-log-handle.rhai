// needs: a coordinator and three DB-servers

import "arangosh/db" as db;

db::_createDatabase("CaseLedger", js::object(#{ replicationVersion: "2" }));
db::_useDatabase("CaseLedger");
js::finally(|| {
    js::print_line(js::property(db::_properties(), "replicationVersion"));
    let ledger = db::_createReplicatedLog(js::object(#{
        config: #{ softWriteConcern: 2, waitForSync: false, writeConcern: 2 },
    }));
    let index = js::property(ledger.insert(#{ coins: 3 }), "index");
    let again = db::_replicatedLog(ledger.id());
    js::print_line(
        js::keys(js::property(again.status(), "participants")).length,
        js::property(again.at(index), "payload"),
        js::property(again.tail(1), "length")
    );
    ledger.drop();
}, || {
    db::_useDatabase("_system");
    db::_dropDatabase("CaseLedger");
});
