let double = |x| x * 2;
fn four_times(x) { double(double(x)) }
print(four_times(1));
