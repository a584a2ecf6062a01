import "arangosh/arangosh" as arangosh;

js::print_line(
    arangosh::checkRequestResult(js::object(#{ code: 200, error: false, result: "tea" })),
    arangosh::checkRequestResult(js::list([1, 2]))
);
try {
    arangosh::checkRequestResult(js::object(#{ code: 404, error: true, errorMessage: "no tea", errorNum: 1203 }));
} catch (e) {
    let e = js::caught(e);
    js::print_line(js::property(e, "errorNum"), js::property(e, "code"));
}
