// needs: a coordinator and two DB-servers

import "arangosh/arango" as arango;
import "arangosh/db" as db;

let shelf = db::_create("CaseShelf");
js::finally(|| {
    print(
        js::typeof(js::property(shelf, "_id")),
        js::identical(js::property(shelf, "_id"), js::property(arango::GET("/_api/collection/CaseShelf"), "id"))
    );
}, || {
    db::_drop("CaseShelf");
});
