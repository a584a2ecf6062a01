let name = "a-b".replace("-", "_");
print("x" + name.to_upper());
