// A list that is spread into a call gives one argument for each element, also for functions of JavaScript and lodash.

import "arangosh/fs" as fs;

let fruit = js::list(["apple", "fig", "pear", "plum"]);
let sold = js::list(["fig", "plum"]);
js::print_line(js::apply(js::builtin("lodash.without"), (), js::chain([fruit], sold)));
js::print_line(
    js::apply(
        js::builtin("Object.assign"),
        (),
        js::chain(
            [#{}],
            sold.map(
                js::function(
                    |function__, name| js::from_entries([[name, js::property(name, "length")]]),
                    #{ length: 1 }
                )
            )
        )
    )
);
js::print_line(js::apply(js::builtin("lodash.union"), (), js::chain([sold, ["kiwi"]])));
js::print_line(js::apply(js::builtin("lodash.difference"), (), js::chain([fruit], [["fig"], ["pear"]])));
js::print_line(js::apply(js::builtin("lodash.intersection"), (), js::chain([fruit, sold])));
js::print_line(js::apply(js::builtin("lodash.concat"), (), js::chain([["kiwi"]], sold)));
js::print_line(js::apply(js::builtin("lodash.merge"), (), js::chain([#{}], [#{ a: 1 }, #{ b: 2 }])));
print(fs::join(js::chain(["basket"], sold)));
js::print_line(
    js::apply(
        js::builtin("Math.max"),
        (),
        js::chain([0], sold.map(js::function(|function__, name| js::property(name, "length"), #{ length: 1 })))
    )
);
js::print_line(js::apply_method(fruit, "concat", js::chain([sold, ["kiwi"]])));
