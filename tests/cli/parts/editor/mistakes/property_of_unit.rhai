let m = #{ a: 1, b: () };
m.b.c = 5;
