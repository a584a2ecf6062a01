let counter = #{ n: 0 };
counter.next = || counter.n + 1;
counter.next();
