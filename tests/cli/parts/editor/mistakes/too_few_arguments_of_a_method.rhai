let a = agency::current();
a.cas("x", 1);
