fn is_over(lease) { lease.until < time::now() }
print(is_over(#{}));
