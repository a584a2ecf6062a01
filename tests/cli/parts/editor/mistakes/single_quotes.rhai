let s = 'hello';
