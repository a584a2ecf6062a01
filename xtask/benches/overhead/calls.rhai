// Calls a function of the script itself.
fn fibonacci(n) { if n < 2 { n } else { fibonacci(n - 1) + fibonacci(n - 2) } }

print(fibonacci(29));
