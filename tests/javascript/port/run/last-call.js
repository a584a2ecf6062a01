// A function that ends with the call of one without a result has no result either.
function remember(object) { Object.assign(object, { known: [] }); }
function prepare(object) { remember(object); }
class Graph { constructor() { this.name = 'g'; prepare({}); } }
print(JSON.stringify([new Graph(), [{}].map((object) => { prepare(object); })]));
