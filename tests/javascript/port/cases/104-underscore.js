const _ = require('underscore');

const servers = [{ id: 'A', shards: 2 }, { id: 'B', shards: 5 }];
print(_.contains(_.pluck(servers, 'id'), 'B'), _.findWhere(servers, { id: 'A' }).shards);
print(_.max(servers, (server) => server.shards).id, _.min([2, 1]), _.flatten([1, [[2, 3]]]).length);
print([_].map((library) => library.any([0, 1])).join());
