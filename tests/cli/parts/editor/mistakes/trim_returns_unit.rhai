let s = "  abc ";
let t = s.trim();
print(t.len());
