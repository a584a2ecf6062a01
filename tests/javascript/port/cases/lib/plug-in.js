function addName () {
  count += 1;
  names.push(label(count));
}
addName();
print(prefix);
