let x = null;
