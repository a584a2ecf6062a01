let double = |x| x * 2;
print(double(1));
