import "arangosh/chai" as chai;
import "arangosh/chai/assert" as assert;
import "arangosh/chai/assertion" as Assertion;

fn check(name, action) {
    try {
        js::invoke(action);
        print(name, "holds");
    } catch (error) {
        let error = js::caught(error);
        js::print_line(name, "fails with", js::property(error, "name"));
    }
}

const shard = js::object(#{ leader: "a", followers: ["b", "c"], progress: js::NULL, plan: #{ term: 3 } });

for value in [0, 1, "1", true, false, js::NULL, ()] {
    let value = value;
    let name = js::or(js::stringify(value), "undefined");
    check(`${name} equal`, js::function(|function__| chai::expect(value).to.equal(1), #{}));
    check(`${name} true`, js::function(|function__| { js::property(chai::expect(value).to.be, "true"); () }, #{}));
    check(
        `${name} not null`,
        js::function(|function__| { js::property(chai::expect(value).to.not.be, "null"); () }, #{})
    );
    check(`${name} exist`, js::function(|function__| { js::property(chai::expect(value).to, "exist"); () }, #{}));
    check(`${name} ok`, js::function(|function__| { js::property(chai::expect(value).to.be, "ok"); () }, #{}));
    check(`${name} number`, js::function(|function__| chai::expect(value).to.be.a("number"), #{}));
}

for n in [1, 2, 3] {
    let n = n;
    check(`${n} above`, js::function(|function__| chai::expect(n).to.be.above(2), #{}));
    check(`${n} below`, js::function(|function__| chai::expect(n).to.be.lessThan(2), #{}));
    check(`${n} least`, js::function(|function__| js::property(chai::expect(n).to.be, "at").least(2), #{}));
    check(`${n} most`, js::function(|function__| js::property(chai::expect(n).to.be, "at").most(2), #{}));
    check(`${n} within`, js::function(|function__| chai::expect(n).to.be.within(2, 3), #{}));
    check(`${n} oneOf`, js::function(|function__| chai::expect(n).to.be.oneOf([1, 3]), #{}));
    check(
        `${n} length.of`,
        js::function(|function__| js::property(chai::expect(shard.followers).to.have, "length").of(n), #{})
    );
    check(`${n} length`, js::function(|function__| chai::expect("ab").to.have.length(n), #{}));
    check(`${n} not lengthOf`, js::function(|function__| chai::expect(shard.followers).not.to.have.lengthOf(n), #{}));
    check(
        `${n} length least`,
        js::function(
            |function__| js::property(js::property(chai::expect(shard.followers).to.have, "length").of, "at").least(n),
            #{}
        )
    );
}
check("no length", js::function(|function__| chai::expect(5).not.to.have.lengthOf(1), #{}));

check("same object", js::function(|function__| chai::expect(shard.plan).to.equal(#{ term: 3 }), #{}));
check("deep", js::function(|function__| chai::expect(shard.plan).to.deep.equal(#{ term: 3 }), #{}));
check("eql", js::function(|function__| chai::expect(shard.plan).to.eql(#{ term: "3" }), #{}));
check(
    "array",
    js::function(
        |function__| js::property(js::property(chai::expect(js::list()).to.be.an("array").that, "is"), "empty"),
        #{}
    )
);
check("not an object", js::function(|function__| chai::expect(js::list()).to.be.an("object"), #{}));
check(
    "instance",
    js::function(|function__| chai::expect(js::error("x", "TypeError")).to.be.an.instanceof(js::builtin("Error")), #{})
);

check("all keys", js::function(|function__| chai::expect(shard.plan).to.have.all.keys(#{ term: 0 }), #{}));
check("too few keys", js::function(|function__| chai::expect(shard).to.have.all.keys(["leader", "plan"]), #{}));
check("some keys", js::function(|function__| chai::expect(shard).to.contain.all.keys("leader", "plan"), #{}));
check("any key", js::function(|function__| chai::expect(shard).to.have.any.keys("leader", "other"), #{}));
check("no key", js::function(|function__| chai::expect(shard).to.have.any.keys("other"), #{}));

check("property", js::function(|function__| chai::expect(shard).to.have.property("progress"), #{}));
check("missing property", js::function(|function__| chai::expect(shard).to.have.property("other"), #{}));
check("its value", js::function(|function__| chai::expect(shard).to.have.property("leader", "b"), #{}));
check("not its value", js::function(|function__| chai::expect(shard).to.not.have.property("leader", "b"), #{}));
check("path", js::function(|function__| chai::expect(shard).to.have.deep.property("plan.term", 3), #{}));
check("property of a string", js::function(|function__| chai::expect("ab").to.have.property("length", 2), #{}));
check(
    "inherited property",
    js::function(|function__| chai::expect(js::create(shard)).to.have.property("leader"), #{})
);
check(
    "chain",
    js::function(
        |function__| chai::expect(shard).to.have.property("followers").that.has.lengthOf(2).and.includes("c"),
        #{}
    )
);

check("element", js::function(|function__| chai::expect(shard.followers).to.include("a"), #{}));
check("object element", js::function(|function__| chai::expect(js::list([#{ a: 1 }])).to.include(#{ a: 1 }), #{}));
check("members", js::function(|function__| chai::expect(shard).to.include(#{ leader: "a" }), #{}));
check("same elements", js::function(|function__| chai::expect(shard.followers).to.have.members(["c", "b"]), #{}));
check("fewer elements", js::function(|function__| chai::expect(shard.followers).to.have.members(["c"]), #{}));
check("substring", js::function(|function__| chai::expect("leader").to.contain("lea").and.have.string("der"), #{}));
check("match", js::function(|function__| js::matches(chai::expect("s100").to, js::regex(#"^s\d+$"#)), #{}));
check("no match", js::function(|function__| js::matches(chai::expect("x").to, js::regex("^s")), #{}));

check(
    "no property of nothing",
    js::function(|function__| chai::expect(shard.other).to.not.have.property("error"), #{})
);
check(
    "not the value of nothing",
    js::function(|function__| chai::expect(js::object(#{ a: 1 })).to.not.include(#{ b: 1 }), #{})
);
check("not these keys", js::function(|function__| chai::expect(shard).to.not.have.keys("leader"), #{}));
check("empty number", js::function(|function__| { js::property(chai::expect(3).to.be, "empty"); () }, #{}));
check(
    "not one of nothing",
    js::function(|function__| js::apply_method(chai::expect("a").to.not.be, "oneOf", [shard.other]), #{})
);

Assertion::addProperty("does", js::function(|function__| { this }, #{ constructor: true, global_this: true }));
check(
    "added word",
    js::function(|function__| chai::expect(shard).to.be.an("object").that.does.not.have.property("leader"), #{})
);

fn refuse() {
    throw js::error("too many shards", "RangeError");
}

check("throw", js::function(|function__| js::apply_method(chai::expect(refuse).to, "throw", []), #{}));
check(
    "throw class",
    js::function(
        |function__| js::apply_method(chai::expect(refuse).to, "throw", [js::builtin("RangeError"), js::regex("many")]),
        #{}
    )
);
check(
    "throw other class",
    js::function(|function__| js::apply_method(chai::expect(refuse).to, "throw", [js::builtin("TypeError")]), #{})
);
check("throw other text", js::function(|function__| js::apply_method(chai::expect(refuse).to, "throw", ["few"]), #{}));
check("not throw", js::function(|function__| js::apply_method(chai::expect(refuse).not.to, "throw", []), #{}));
check(
    "nothing thrown",
    js::function(|function__| js::apply_method(chai::expect(js::function(|function__| 1, #{})).to, "throw", []), #{})
);

for value in js::list([#{}, [], js::NULL]) {
    let value = value;
    check("isObject", js::function(|function__| assert::isObject(value, "a message"), #{}));
    check("isArray", js::function(|function__| assert::isArray(value), #{}));
    check("assert", js::function(|function__| assert::assert(value), #{}));
}

try {
    chai::expect(1, "the term").to.equal(2);
} catch (error) {
    let error = js::caught(error);
    js::print_line(js::property(error, "message"));
}
