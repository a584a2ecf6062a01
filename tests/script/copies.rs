//! Warnings about changes of copies: they come where a script prints something else than with `"use js";`, which shares all values.

use std::sync::{Arc, Mutex};

use agencysh::host::{Host, Permissions, ScriptError};

/// Scripts whose copies JavaScript would share.
const CHANGED_COPIES: &[&str] = &[
    "let b = #{ a: #{ n: 0, take: || { this.n += 1; true } } }; let of = |c| b[c];\nif of(\"a\").take() { print(b.a.n); }",
    "let m = #{ q: [] }; let add = || { m.q.push(1); };\nlet show = || { let l = m.q; add(); print(l); }; show();",
    "const entries = [];\n[1, 2].for_each(|x| { entries.push(x); });\nlet a = [1];\nlet b = a;\nb.push(2);\nprint(entries.len(), a.len());\nprint([0, 7].filter(|x| js::truthy(x)));",
    "let list = [1];\nlet other = list;\nother.push(2);\nprint(list);\nprint(js::is_nan(\"x\"));",
    "fn init(server) {\n    if server.shards == () { server.shards = []; }\n    server.shards.push(\"a\");\n    return server.shards.len();\n}\nlet db1 = #{ name: \"DB1\" };\nlet n = init(db1);\nprint(db1, n);",
    "fn normalize(row) {\n    row.size = row.size ?? 0;\n    if row.size < 0 { throw \"negative\"; }\n}\nlet row = #{ id: 1 };\nnormalize(row);\nprint(row);",
    "let queues = #{ DB1: [\"a\", \"b\"], DB2: [] };\nlet from = queues.DB1;\nwhile from.len() > 0 { queues.DB2.push(from.shift()); }\nprint(queues);",
    "let servers = [#{ shards: [1, 2] }, #{ shards: [] }];\nlet from = servers[0];\nlet moved = from.shards.drain(0, 1)[0];\nservers[1].shards.push(moved);\nprint(servers);",
    "let servers = [#{ name: \"DB1\", w: 1, shards: [] }];\nlet active = servers.filter(|s| s.w > 0);\nactive[0].shards.push(\"s1\");\nlet name = active[0].name;\nprint(servers, name);",
    "let list = [#{ n: 2, shards: [] }];\nlet near = [];\nlet target = (if near.len() != 0 { near } else { list })[0];\ntarget.shards.push(\"x\");\nprint(list);",
    "let servers = [#{ name: \"DB1\" }];\nlet by_name = #{};\nfor s in servers { by_name[s.name] = s; }\nby_name.DB1.up = true;\nprint(by_name.len(), servers);",
    "let root = #{};\nlet node = root;\n[\"Plan\", \"DB1\"].for_each(|part| { node[part] = node[part] ?? #{}; node = node[part]; });\nprint(root);",
    "let log = [1];\nlet view = log;\nlog.push(2);\nprint(view);\nlet defaults = #{ a: 1 };\nlet options = defaults;\noptions.a = 2;\nprint(options.a, defaults.a);",
    "let plan = #{ list: [] };\nlet state = #{ log: plan.list };\nplan.list.push(1);\nprint(state);",
    "let over = #{ b: #{ y: 2 } };\nlet merged = #{ a: 1 } + over;\nmerged.b.z = 3;\nprint(merged.b.z, over);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{}];\nfor x in l { put(x); }\nprint(l);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{}];\nl.for_each(|x| put(x));\nprint(l);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{}];\nlet i = 0;\nput(l[i]);\nprint(l);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{ m: #{} }];\nfor x in l { put(x.m); }\nprint(l);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{}];\nfor x in l { put(x); print(x.n); }\nprint(l);",
    "fn put(x) { x.n = 1; x }\nlet m = #{ a: #{} };\nfor x in m.values() { put(x); }\nprint(m);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{ id: 1 }];\nlet x = l.find(|x| x.id == 1);\nput(x);\nprint(l[0].n);",
    "fn put(x) { x.n = 1; x }\nlet t = #{};\n[1].for_each(|k| put(t));\nprint(t);",
    "fn put(x) { x.n = 1; x }\nlet l = [1];\nlet t = #{};\nl.for_each(|k| { put(t); });\nprint(t, l);",
    "fn put(x) { x.n = 1; x }\nlet l = [#{}];\nlet x = l.shift();\nput(x);\nl.push(x);\nprint(l);",
    "fn with_port(o) { let result = o; result.port = 1; return result; }\nlet o = #{};\nwith_port(o);\nprint(o);",
    "fn run(t) { t.n += 1; return t; }\nlet l = [#{ n: 1 }];\nlet t = l[0];\nt = run(t);\nprint(l);",
    "let m = #{ a: #{ n: 1, l: [] } };\nlet a = m.a;\nm.a.l.push(1);\na.n += 1;\nprint(a.l);\nprint(m);",
    "let m = #{ a: #{ b: 1 } };\nlet a = m.a;\nfor k in a.keys() { a.remove(k); }\nprint(m);",
    "let m = #{ l: [1, 2] };\nlet l = m.l;\nlet i = l.index_of(2);\nif i >= 0 { l.remove(i); }\nprint(m);",
    "fn server(m, id) {\n    return m.l.find(|x| x.id == id);\n}\nlet m = #{ l: [#{ id: 1 }] };\nlet s = server(m, 1);\ns.n = 2;\nprint(m.l[0].n);",
    "let t = #{ a: #{ a: #{ b: 1 } } };\nlet n = t;\nwhile n.a != () { n = n.a; }\nn.remove(\"b\");\nprint(t);",
    "let t = #{ a: #{ b: 1 } };\nlet n = t;\nn = n.a;\nn.b = 2;\nprint(n.b, t);",
    "let l = [1]; for x in l { if x < 3 { l.push(x + 1); } } print(l);",
    "let m = #{ a: [] };\nlet p = m.a;\np.push(1);\nprint(m);\nprint(p);",
    "let m = #{ a: [] };\nlet p = m.a;\np.push(1);\nfor x in p { print(x); }\nprint(m.a.len());",
    "let l = [#{ n: 1 }];\nfor x in l { x.n += 1; print(x); }\nprint(l);",
    "let l = [#{ n: 1 }];\nlet x = l.find(|x| x.n == 1);\nx.m = 2;\nprint(x.m);\nprint(l);",
    "let l = [#{ n: 1 }];\nprint(l.map(|x| { x.n += 1; x.n }));\nprint(l);",
    "let l = [#{ n: 1 }];\nprint(l.some(|x| { x.m = 2; x.n == 1 }));\nprint(l[0].m);",
    "let l = [#{ n: 1 }];\nprint(l.reduce(|s, x| { x.n += 1; s + x.n }, 0));\nprint(l);",
    "let l = [#{ n: 1 }, #{ n: 2 }];\nlet some = l.filter(|x| x.n > 1);\nfor x in some { x.n = 9; }\nprint(l);",
    "let l = [#{ n: 1 }, #{ n: 2 }];\nl.filter(|x| x.n > 1).for_each(|x| x.n = 9);\nprint(l);",
    "let m = #{ a: #{ n: 1 } };\nfor x in m.values().filter(|x| x.n == 1) { x.n = 9; }\nprint(m);",
    "let x = 7; let l = [#{ n: 1 }];\nlet found = l.find(|x| x.n == 1);\nfound.n = x;\nprint(l);",
    "let l = [#{}];\nfor i in 0..2 { for x in l { x.n = i; } }\nprint(l);",
    "let m = #{};\nfor k in [\"a\"] { let g = m[k]; if g == () { g = []; m[k] = g; } g.push(1); }\nprint(m);",
    r#"let m = #{}; for k in ["a"] { m[k] = #{}; } for x in m.values() { x.n = 1; } print(m);"#,
    "fn mark(n) { n.seen = true; }\nlet t = #{ l: [#{}] };\nfor k in t.l { mark(k); }\nprint(t);",
    "fn stop(s) { s.up = false; print(s.id); }\nlet l = [#{ id: 1 }];\nstop(l[0]);\nprint(l);",
    "fn finish(t) { t.s = 2; print(t.s); }\nlet t = #{ s: 1 };\nfinish(t);\nprint(t.s);",
    "fn grow(t) { t.s += 1; return t.s * 2; }\nlet t = #{ s: 1 };\nprint(grow(t));\nprint(t.s);",
    "fn grow(m, key) { let t = m[key]; t.n += 1; return t.n; }\nlet m = #{ a: #{ n: 1 } };\nprint(grow(m, \"a\"));\nprint(m.a.n);",
    "fn first(l) { let up = l.filter(|x| x.up); return up[0]; }\nlet l = [#{ up: true }];\nlet x = first(l);\nx.up = false;\nprint(l[0].up);",
    "fn give(a, b) { let x = a.l.shift(); b.l.push(x); }\nlet a = #{ l: [1] };\nlet b = #{ l: [] };\ngive(a, b);\nprint(a, b);",
    "let l = [#{ n: 1 }];\nlet g = js::group_by(l, |x| x.n);\ng[\"1\"][0].m = 2;\nprint(l);",
    "let l = [#{ n: 1 }];\nprint(l.map(|x| {\n    x.n += 1;\n    x.n\n}));\nprint(l);",
    "fn start(job, run) { job.state = \"running\"; run.call(job); }\nlet job = #{};\nstart(job, |x| print(x));\nprint(job.state);",
    "fn start(job, run) { if job.n > 9 { return false; } job.n += 1; run.call(job); }\nlet job = #{ n: 1 };\nstart(job, |x| print(x));\nprint(job);",
    "let l = [];\nlet m = #{};\nlet s = #{ n: 1 };\nl.push(s);\nm.s = s;\ns.n += 1;\nprint(l, m);",
    "let m = #{ l: [#{ n: 1 }] };\nlet least = m.l.reduce(|a, b| if a.n < b.n { a } else { b });\nleast.n += 1;\nprint(m);",
    "let m = #{};\nlet s = #{ n: 1 };\nm.s = s;\nm.s.n = 2;\nprint(s);",
    "let t = js::value(#{ l: [] });\nlet s = #{ n: 1 };\nt.l.push(s);\ns.n = 2;\nprint(t);",
    "fn server(c, id) {\n    return c.servers.find(|s| s.id == id);\n}\nfn stop(s) { s.up = false; }\nlet c = #{ servers: [#{ id: 1 }, #{ id: 2 }] };\nfor s in c.servers { s.up = true; }\nstop(server(c, 1));\nlet s = server(c, 2);\ns.role = \"leader\";\nc.servers.for_each(|s| s.term = 1);\nprint(c.servers);",
    "let m = #{ l: [] };\nlet l = m.l;\nl.push(1);\nprint(m);",
    "let m = #{ a: [2, 1] };\nlet l = m.a;\nl.sort();\nprint(l);\nprint(m);",
    "let m = #{ a: [1] };\nlet l = m.a;\nl.push(2);\nprint(l == m.a);",
    "let m = #{ a: #{ port: 1 } };\nfn start(o) { print(o); }\nlet o = m.a;\no.port = 2;\nstart(o);\nprint(m);",
    "let m = #{ a: #{ n: 1 } };\nlet l = [];\nfor n in 0..2 { let o = m.a; o.n = n; l.push(o); }\nprint(l, m);",
    "fn more(m) { let l = m.a; l.push(1); print(m.a.len()); l }\nprint(more(#{ a: [] }));",
    "let m = #{ a: #{ n: 1, secret: 2 } };\nlet o = m.a;\no.remove(\"secret\");\nprint(o);\nprint(m.a.secret);",
    "let l = [#{ n: 1 }];\nprint(l.map(|x| { x.n += 1; x }));\nprint(l);",
    "fn open(o) { o.port = o.port ?? 1; print(o.port); }\nlet o = #{};\nopen(o);\nprint(o);",
    "fn open(o) { if o.port == () { o.port = 1; } print(o.port); }\nlet o = #{};\nopen(o);\nprint(o);",
    "let m = #{ l: [1] }; let l = m.l; l.push(2); print(m.l);",
    "let m = #{ a: #{} }; let a = m.a; a.b = 2; print(m);",
    "let l = [#{}]; for x in l { x.n = 1; } print(l);",
    "let l = [#{}]; l.for_each(|x| x.n = 1); print(l);",
    "let l = []; let m = #{ a: 1 };\nl.push(m);\nm.b = 2;\nprint(l);",
    "fn make() { let l = []; #{ l: l, add: |x| l.push(x) } }\nlet m = make(); m.add(1); print(m.l);",
    "let m = #{};\nlet l = [1, #{ m: m }];\nm.b = 2;\nprint(l);",
    "fn size(seen, s) {\nif s !in seen { seen[s] = s.len(); } seen[s] }\nlet seen = #{}; print(size(seen, \"a\")); print(seen);",
    "let m = #{ a: #{ n: 0 } };\nlet a = m.a;\na.n += 1; print(a.n); print(m);",
    "let m = #{ a: #{ n: 0 } }; let k = \"a\";\nlet a = m[k];\na.n += 1;\nif a.n > 0 { a.up = true; }\nprint(m);",
    "let m = #{ a: #{ n: 0 } }; let k = \"a\";\nlet a = m[k];\na.n += 1; m[k] = a;\nif a.n > 0 { a.up = true; }\nprint(m);",
    "let l = [#{ n: 0 }];\nfor x in l { x.n += 1; print(x.n); } print(l);",
    "let l = [#{ n: 1 }];\nfor x in l { if x.n > 0 { x.m = #{ a: 1 }; } } print(l);",
    "let m = #{ a: #{ n: 1 } };\nfor x in m.values() { x.n += 1; print(x.n); } print(m);",
    "let l = [#{ n: 1 }];\nfor x in l {\nx.n += 1; print(x.n); } print(l);",
    "let l = [#{}];\nlet x = l[0];\nx.t = `x ${\"x\"}` + \"x\"; x.m = #{ x: 1 }; print(l);",
    "let l = [#{}];\nl.for_each(|x, i| x.n = i);\nprint(l);",
    "let m = #{ a: #{} };\nm.for_each(|k, v| { v.n = k; });\nprint(m);",
    "let m = #{ a: #{} };\nm.values().for_each(|v| v.n = 1);\nprint(m);",
    "fn next(s) { s.l.shift() }\nlet s = #{ l: [1, 2] }; print(next(s), next(s));",
    "fn next(l) { return l.shift(); }\nlet l = [1, 2]; print(next(l)); print(next(l));",
    "fn next(s) { s.id += 1; s.id }\nlet s = #{ id: 1 }; next(s); print(s);",
    "fn up(t) {\nt.v = 1; for k in t.l { up(k); } }\nlet t = #{ l: [] }; up(t); print(t);",
    "fn add(x, l) { l.push(x); l }\nlet l = [];\nadd(1, l); print(l);",
    "let l = [#{ n: 1 }]; let best = ();\nfor x in l { if x.n == 1 { best = x; } }\nbest.n = 9; print(l);",
    "fn f(c, p) { c.db.port = p; } let c = #{ db: #{} }; f(c, 2); print(c);",
    "fn f(c) { c.n += 1; c } let c = #{ n: 0 }; f(c); print(c);",
    "let m = #{ l: [1] }; let l = m.l; l.pop(); print(m);",
    "let r = #{ n: 0, inc: || this.n += 1 };\nlet s = r; s.inc(); print(r.n);",
    "let r = #{ n: 0, inc: || { this.n += 1; } };\nfn twice(x) { x.inc(); x.inc(); }\ntwice(r); print(r.n);",
    "fn f(l) { l.push(2); l }\nlet m = #{ a: [1] };\nf(m.a); print(m);",
    "let f = |l| { l.push(2); l };\nlet m = #{ a: [1] };\nf.call(m.a); print(m);",
    "let n = 0; let next = |l| { n += 1; l.shift() };\nlet l = [1, 2]; print(next.call(l), next.call(l), n);",
    "fn get(t, k) { t[k] }\nlet t = #{ a: #{} };\nlet s = get(t, \"a\");\ns.x = 1; print(t);",
    "let l = #{ a: #{} };\nlet get = |name| l[name];\nlet s = get.call(\"a\");\ns.up = false; print(l);",
    "fn find(l, n) { for s in l { if s.n == n { return s; } } }\nlet l = [#{ n: 1 }];\nlet s = find(l, 1);\ns.up = false; print(l);",
    "let node = #{}; let queue = [node];\nlet next = queue.shift();\nnext.seen = true; print(node);",
    "let l = [#{ up: true }];\nlet up = l.filter(|s| s.up);\nup[0].up = false; print(l);",
    "let up = []; let down = [];\nfor s in [#{ id: 1, ok: true }] {\nlet l = if s.ok { up } else { down };\nl.push(s.id); }\nprint(up, down);",
    "let a = #{ n: 1 }; let b = #{};\nlet l = [a, b];\nl[0].n = 9; print(a.n);",
    "fn bump() { this.n += 1; }\nlet l = [#{ n: 0 }];\nfor x in l { x.bump(); } print(l);",
    "fn next(l) { l.shift() }\nfn number(l) { parse_int(next(l)) }\nlet l = [\"1\", \"2\"]; print(number(l) + number(l));",
    "let m = #{}; let l = [m]; m.b = 2; print(l, m); let n = #{}; let k = #{ n: n }; n.b = 2;",
    "let m = #{ l: [1] }; let l = m.l; l.push(2); print([l, m.l]);",
    "let m = #{ l: [1, 2] }; let l = m.l; while l.len() > 0 { print(l.pop()); } print(m);",
    "let m = #{ l: [1, 2] }; let l = m.l; let a = l.shift(); print(a, l, m);",
    "let l = [#{ n: 1 }]; let up = l.filter(|s| s.n > 0); up.push(1); up[0].n = 2; print(up, l);",
    "let a = #{ n: 1 }; let m = #{ a: a }; m.a.n = 2; print(m, a); let l = [a]; l.push(2); print(a);",
    r#"fn get(t, k) { t[k] } let t = #{ a: [1] }; let l = get(t, "a"); l.push(2); print(l, t);"#,
    "let l = |x| { x.push(1); x }; let m = [1]; let n = l.call(m); print(m, n);",
    "let l = [#{}]; let n = []; for x in l { x.n = 1; n.push(x); } print([l, n]);",
    "let l = [3, 1]; let s = l; s.sort(); print(s[0] + l[0]);",
    "let a = #{ n: 1 }; let b = a; b.n += 1; print(a.n + b.n);",
    "fn rest(l) { l.shift(); l } let l = [1, 2]; print(rest(l)); print(rest(l));",
    "fn sum(l) { let s = 0; while l.len() > 0 { s += l.pop(); } s } let l = [1]; print(sum(l), sum(l));",
    "fn last(l) { l.pop() } let l = [1, 2]; print(last(l)); print(last(l));",
    "fn sum(l) { if l.is_empty() { return 0; } let x = l.pop(); x + sum(l) } let l = [1]; print(sum(l), sum(l));",
];

/// Scripts that do the same as in JavaScript.
const OTHERS: &[&str] = &[
    "let l = [#{ n: 1 }]; l.for_each(|r, i| { l[i].n = r.n + 1; l[i].o = 0; }); print(l);",
    "let m = #{ a: #{ q: [] } }; let add = |k| { m[k].q.push(1); };\nlet show = |k| { let l = m[k]; print(l.q.len()); }; add(\"a\"); show(\"a\");",
    "fn put(x) { x.n = 1; x }",
    "let m = #{ a: [1], b: 2 };\nlet l = m.a;\nl.push(2);\nprint(l);\nprint(m.b);",
    "let l = [[1], [2]];\nlet x = l[0];\nx.push(2);\nprint(x);\nprint(l[1]);",
    "fn clean(s) { s.trim(); s }\nlet l = [\" a \"];\nlet s = l[0];\ns = clean(s);\nprint(s, l);",
    "let m = #{ name: \" a \" };\nlet name = m.name;\nname.trim();\nprint(name);\nprint(m.name);",
    "let l = [#{ n: 1 }];\nprint(l.map(|x| { x.n += 1; x.n }));\nprint(l.len());",
    "let l = [\" a,b \"];\nprint(l.map(|x| { x.trim(); x.split(\",\") }));\nprint(l);",
    "let l = [#{ n: 1 }];\nlet g = js::group_by(l, |x| x.n);\ng[\"1\"].push(#{});\nprint(g);\nprint(l);",
    "let t = js::value(#{ a: #{} });\nlet n = t;\nn = n.a;\nn.x = 1;\nprint(t);",
    "fn mark(n) { n.seen = true; }\nlet t = js::value(#{});\nmark(t);\nprint(t);",
    "fn get(t, i) { t.l[i] }\nfn mark(t) { for x in t.l { x.n = 1; } let x = get(t, 0); x.o = 2; }\nlet t = js::value(#{ l: [#{}] });\nmark(t);\nprint(t);",
    "fn render(o) { print(o); }\nfn draw(o) { o.width = 80; render(o); }\nlet o = #{ id: 1 };\ndraw(o);\ndraw(o);\nprint(o.id);",
    "let m = #{ log: [] };\nlet s = #{ n: 1 };\nm.s = s;\nm.log.push(1);\nprint(m, s);",
    "fn join(a, b) { a.mixin(b); a }\nprint([#{ n: 1 }].reduce(|a, b| join(a, b), #{}));",
    "fn join(a, b) { a.mixin(b); a }\nlet m = #{ x: 1 };\nprint([#{ n: 1 }].map(|a| join(a, m)), m);",
    "for i in 0..3 { let i = i; if i > 1 { i += 1; } print(i); }",
    "fn add(list, x) { list.push(x); } let l = []; add(l, 1);",
    "fn add(list, x) { if x !in list { list.push(x) } }",
    "fn add(o) { let l = o.list; l.push(1); }",
    r#"fn next(l) { l.shift() } fn number(l) { parse_int(next(l)) } print(number(["1"]));"#,
    "fn make() { let l = []; #{ add: |x| l.push(x), all: || l } } let m = make(); m.add(1); print(m.all());",
    "let m = #{ l: [1] }; let l = m.l; l.push(2); m.l = l; print(m);",
    "let m = #{ l: [1] }; let l = m.l; l.push(2);",
    "let m = #{ l: [1], n: 1 }; let l = m.l; l.push(2); print(m.n);",
    "fn rest(o) { let l = o.list; l.shift(); let n = 0; while n < l.len() { n += l[n]; } n }",
    "let queue = [#{ n: 1 }]; while queue.len() > 0 { let x = queue.shift(); x.n += 1; if x.n < 3 { queue.push(x); } }",
    "fn grown(list, x) { list.push(x); list } fn last(list) { list.sort(); list[-1] }",
    r#"fn f(a) { a.push("x", 1); a.remove("x"); }"#,
    "let seen = #{}; print([1].filter(|x| { seen[`${x}`] = x; true })); print(seen);",
    r#"let m = #{}; for x in ["a"] { if x !in m { m[x] = []; } m[x].push(1); } print(m);"#,
    "let l = []; fn f(g) { g.call(1) } f(|x| l.push(x)); print(l);",
    "fn f(o) { o.wait = o.wait ?? 5; print(o.wait); } let o = #{}; f(o); f(o);",
    "fn add(x, l) { l.push(x); l } let l = [1]; l = add(1, l); print(l);",
    "fn next(l) { l.shift() } let l = [1]; print(next(l)); let k = [2]; print(next(k));",
    "fn next(l) { l.shift() } fn f(l, a) { if a { next(l) } else { next(l) } }",
    "fn next(l) { l.shift() } fn f(l, a) { if a { return next(l); } next(l) }",
    "fn next(l) { l.shift() } for x in [[1]] { let l = x; print(next(l)); }",
];

/// Functions whose changes nothing can use.
const USELESS_CHANGES: &[&str] = &[
    "let m = #{}; for x in m.values() { x.n = 1 } m",
    "fn f() { let l = this.l; l.push(1); }",
    "fn next(l) { l.shift() }\nfn parse(l) { while l.len() > 0 { print(next(l)); } }",
    r#"let m = #{ a: [] }; ["a"].for_each(|n| { let g = m[n]; g.push(1); });"#,
    "let l = [#{ n: 1 }];\nlet stop = |n| { let s = l.find(|s| s.n == n); s.up = false; };\nstop.call(1);",
    "let l = [#{ n: 1 }];\nlet stop = |n| { for s in l { if s.n == n { s.up = false; } } };\nstop.call(1);",
    "fn all(l) { while l.len() > 0 { l.shift(); } } fn f(l) { all(l) } let l = [1]; f(l); f(l);",
];

fn warnings(script: &str) -> Vec<ScriptError> {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    host.check_script("script.rhai", script).unwrap()
}

fn printed(script: &str) -> String {
    let output = Arc::new(Mutex::new(String::new()));
    let text = Arc::clone(&output);
    let builder = Host::builder().output(move |part| text.lock().unwrap().push_str(part));
    let result = builder.build().unwrap().run_str("script.rhai", script, &[] as &[&str]);
    assert!(result.is_ok(), "{script}: {result:?}");
    output.lock().unwrap().split_whitespace().collect()
}

#[test]
fn differences_from_javascript_have_warnings() {
    let mut wrong = Vec::new();
    for (scripts, is_changed) in [(CHANGED_COPIES, true), (OTHERS, false)] {
        for script in scripts {
            let shared = format!("\"use js\";\n{script}");
            if (printed(script) != printed(&shared)) != is_changed {
                wrong.push(format!("{script}\n  {}\n  {}", printed(script), printed(&shared)));
            }
            let found = warnings(script);
            if found.is_empty() == is_changed || !warnings(&shared).is_empty() {
                wrong.push(format!("{script}\n  {found:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn changes_that_nothing_uses_have_a_warning_without_a_call() {
    for script in USELESS_CHANGES {
        assert_eq!(warnings(script).len(), 1, "{script}");
    }
}

#[test]
fn warnings_name_the_original_and_the_directive() {
    for (script, message, hint) in [
        (
            "let m = #{ a: [] }; let l = m.a; l.push(1); print(m);",
            "'l' is a copy: this does not change m.a",
            "begin the script with \"use js\"; or change m.a itself",
        ),
        (
            "let l = [1]; let other = l; l.push(2); print(other);",
            "other is a copy of 'l': this does not change the copy",
            "begin the script with \"use js\"; or change 'l' before it is copied",
        ),
        (
            "fn add(l) { l.push(1); } let l = []; add(l); print(l);",
            "'l' is a copy: this does not change the argument",
            "begin the script with \"use js\"; or return 'l', and assign the result of each call; if a copy is meant: let l = js::clone(l);",
        ),
    ] {
        let found = warnings(script);
        assert_eq!(found.len(), 1, "{script}: {found:?}");
        assert_eq!((found[0].message.as_str(), found[0].hint.as_deref()), (message, Some(hint)));
    }
}

#[test]
fn copies_that_are_meant_need_no_warning() {
    for script in [
        "let m = #{ a: [1] }; let copy = m.a; copy.push(2); print(copy, m);",
        "let m = #{ a: [1] }; let l = js::clone(m.a); l.push(2); print(l, m);",
        "let m = #{ a: 1 }; let n = m + #{ b: 2 }; n.c = 3; print(n, m);",
        "let t = js::value(#{ a: #{} }); let n = t; n = n.a; n.x = 1; print(t);",
        "fn mark(n) { n.seen = true; } let t = js::value(#{}); mark(t); print(t);",
    ] {
        let found = warnings(script);
        assert!(found.is_empty(), "{script}: {found:?}");
    }
}
