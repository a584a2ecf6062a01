let data = #{ count: 1 };
fn bump() { this.count += 1; }
data.bump();
bump();
