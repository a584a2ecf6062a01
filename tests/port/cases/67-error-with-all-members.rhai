// An ArangoError is made from an object as servers send it, with `error: true`. `agencysh check` has to accept the
// translation, too.

try {
    throw js::arango_error(#{ code: 409, error: true, errorMessage: "the seat is taken", errorNum: 1200 });
} catch (e) {
    let e = js::caught(e);
    js::print_line(
        js::property(e, "code"),
        js::property(e, "error"),
        js::property(e, "errorNum"),
        js::property(e, "errorMessage")
    );
}
