let text = "abc";
print(text.lenght);
