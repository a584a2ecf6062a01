let a = agency::current();
a.gte("Plan/Version");
