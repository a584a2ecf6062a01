// needs: a coordinator and three DB-servers

import "arangosh/db" as db;

db::_createDatabase("CaseLedger", js::object(#{ replicationVersion: "2" }));
db::_useDatabase("CaseLedger");
js::finally(|| {
    js::print_line(db::_properties().replicationVersion);
    let ledger = db::_createReplicatedLog(js::object(#{
        config: #{ softWriteConcern: 2, waitForSync: false, writeConcern: 2 },
    }));
    let index = ledger.insert(#{ coins: 3 }).index;
    let again = db::_replicatedLog(ledger.id());
    js::print_line(js::keys(again.status().participants).length, again.at(index).payload, again.tail(1).length);
    ledger.drop();
}, || {
    db::_useDatabase("_system");
    db::_dropDatabase("CaseLedger");
});
