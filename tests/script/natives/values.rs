//! Arrays and maps behave the same, whatever their size and origin.

use agencysh::{Host, LaunchOptions};

/// Operations on `v`, a map as [`TREE`].
const OPERATIONS: [&str; 40] = [
    "type_of(v)",
    "v.len()",
    "v.is_empty()",
    "v.keys()",
    "v.values().len()",
    "v.Version",
    "v[\"Version\"] + 1",
    "v.none ?? 1",
    "v?.none?.deeper",
    "\"list\" in v",
    "\"none\" !in v",
    "\"s1\" in v.shards",
    "v.contains(\"list\")",
    "v.get(\"Version\")",
    "json::get(v, [\"list\", 1])",
    "json::get(v, \"/shards/s2\")",
    "type_of(v.list) + type_of(v.shards) + type_of(v.empty)",
    "v.list.len() + v.list.len",
    "v.list[-1].deep",
    "v.list.map(|item| type_of(item))",
    "v.list.filter(|item| type_of(item) == \"i64\")",
    "v.list.find(|item| item == \"x\")",
    "v.list.index_of(\"x\")",
    "v.list.some(|item| item == ()) && !v.list.all(|item| item == ())",
    "v.list.extract(1..3)",
    "2.5 in v.list && 9 !in v.list",
    "let n = 0; for item in v.list { n += 1; } n",
    "let keys = \"\"; for key in v.shards.keys() { keys += key; } keys",
    "v.shards.filter(|key, servers| servers.len() == 1)",
    "v.shards.map(|key, servers| servers[0])",
    "v.shards == #{ s1: [\"A\", \"B\"], s2: [\"B\"] } && v.shards != #{}",
    "v == v && v.list != v.shards.s1",
    "let copy = v; copy.shards.s1.push(\"C\"); [copy.shards.s1, v.shards.s1]",
    "let copy = v; copy.Version += 1; copy.extra = 1; [copy.Version, v.Version, v.len()]",
    "let list = v.list; list[0] = 5; list.remove(1); [list.len(), v.list[0]]",
    "v.shards += #{ s3: [] }; v.shards.keys()",
    "v.remove(\"list\"); v.len()",
    "json::stringify(v.shards)",
    "`${v.shards} ${v.list}`",
    "json::parse(json::stringify(v)) == v",
];

const TREE: &str = r#"#{
    Version: 7,
    list: [1, 2.5, (), true, "x", #{ deep: [[]] }],
    empty: #{},
    shards: #{ s1: ["A", "B"], s2: ["B"] }
}"#;

#[test]
fn operations_give_the_same_for_small_and_large_responses_and_for_maps() {
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let operations: Vec<String> = OPERATIONS.iter().map(|code| format!("|v| {{ {code} }}")).collect();
    let script = format!(
        r#"let a = agency::current();
           let tree = {TREE};
           tree.filler = "x";
           a.set("Test/small", tree);
           let filler = "";
           filler.pad(1500000, 'x');
           a.set("Test/large", tree);
           a.set("Test/large/filler", filler);
           let values = [tree, a.get("Test/small"), a.get("Test/large"), a.read("Test/large").arango.Test.large];
           let results = values.map(|v| []);
           for operation in [{}] {{
               for (v, i) in values {{ results[i].push(operation.call(v)); }}
           }}
           results.map(|result| result.to_string())"#,
        operations.join(", ")
    );

    let results = host.eval(&script).unwrap().value.into_typed_array::<String>().unwrap();
    for (result, origin) in results[1..].iter().zip(["small", "large", "large tree"]) {
        assert_eq!(*result, results[0], "{origin}");
    }
    assert!(results[0].starts_with("[\"map\", 5, false, ["), "{}", results[0]);
}
