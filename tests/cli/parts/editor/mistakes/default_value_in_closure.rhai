let wait = |path, timeout = 5| `${path} ${timeout}`;
print(wait.call("/arango"));
