let total = 0;
for n in 1..4 { totl += n; }
