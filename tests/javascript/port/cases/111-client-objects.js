// needs: a cluster
const numbers = () => db._query('FOR n IN 1..5 RETURN n', {}, { batchSize: 2 });
function thrownBy(action) {
  try {
    action();
  } catch (error) {
    return error;
  }
}

// A cursor gives only the rows that are asked for.
print(Array.from(numbers()), [...numbers()].length, new Set(numbers()).size, Math.max(...numbers()));
const cursor = numbers();
const [first] = cursor;
for (const n of cursor) {
  if (n === 3) {
    break;
  }
}
const [fourth, ...others] = cursor;
print(first, fourth, others, cursor.hasNext());

const towns = db._create('towns');
towns.insert({ _key: 'bonn' });
for (const { _key } of towns.all().limit(3)) {
  print(_key);
}
print(thrownBy(() => [...towns]) instanceof TypeError);

// Objects describe themselves.
print(db, [db._createStatement('RETURN 1')], towns.all().skip(1), db._createTransaction('17'));
print(String(arango).endsWith(',connected]'), `${towns}` === `[ArangoCollection: ${towns._id}]`);
const long = db._query('FOR n IN 1..11 RETURN n');
print(long);
print(global.more);
print(long.toArray().length);

const conflict = thrownBy(() => towns.insert({ _key: 'bonn' }));
print(conflict.isArangoError, conflict.code, conflict.original.errorNum);
print(thrownBy(() => db._update(['towns/bonn'], [{}])), thrownBy(() => db._document('bonn')).code);
print(thrownBy(() => towns.remove('bonn', {}, true)), typeof thrownBy(() => db._query('')));

// A name stands for the same object until its collection is dropped.
print(towns === db.towns, towns === db._collection('towns'));
db._drop('towns');
print(towns.status(), db.towns, db._create('towns') === towns, db._collections().includes(db.towns));
db._drop('towns');
