import "lib/broken" as broken;
print(broken::whole());
