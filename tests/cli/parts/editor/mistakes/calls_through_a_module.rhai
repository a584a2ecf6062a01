import "lib/shapes" as shapes;
fn load(path) { shapes::stored(path) }
[1].map(|number| load(`/no/such/${number}`));
