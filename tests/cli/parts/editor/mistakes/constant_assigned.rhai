const LIMIT = 5;
LIMIT = 6;
