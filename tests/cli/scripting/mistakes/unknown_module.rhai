print(tiem::now());
