let servers = js::list([#{ id: "A", shards: 2 }, #{ id: "B", shards: 5 }]);
js::print_line(js::includes(js::map(servers, "id"), "B"), js::property(js::find(servers, #{ id: "A" }), "shards"));
js::print_line(
    js::property(
        js::max_by(servers, js::function(|function__, server| js::property(server, "shards"), #{ length: 1 })),
        "id"
    ),
    js::apply(js::builtin("lodash.minBy"), (), [[2, 1]]),
    js::property(js::flatten_deep([1, [[2, 3]]]), "length")
);
print(
    js::list([js::builtin("underscore")]).map(js::function(|function__, library| library.any([0, 1]), #{ length: 1 }))
        .join()
);
