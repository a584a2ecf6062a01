let new = 5;
