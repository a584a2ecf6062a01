print(errors::DISABLD);
print(fs::SEPARATOR);
