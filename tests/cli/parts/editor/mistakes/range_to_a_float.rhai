let big = 1e3; for i in 0..big { print(i); }
