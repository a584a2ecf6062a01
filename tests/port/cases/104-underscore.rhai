let servers = js::list([#{ id: "A", shards: 2 }, #{ id: "B", shards: 5 }]);
js::print_line(js::includes(js::map(servers, "id"), "B"), js::find(servers, #{ id: "A" }).shards);
js::print_line(
    js::max_by(servers, |server| server.shards).id,
    js::apply(js::builtin("lodash.minBy"), (), [[2, 1]]),
    js::flatten_deep([1, [[2, 3]]]).length
);
print(js::list([js::builtin("underscore")]).map(|library| library.any([0, 1])).join());
