import "arangosh/mocha" as mocha;

mocha::describe("shards", || {
    mocha::before(
        js::function(
            |function__| { this.count = 2; print("before shards"); },
            #{ constructor: true, global_this: true }
        )
    );
    mocha::after(|| print("after shards"));
    mocha::beforeEach(|| print("  before each"));
    mocha::afterEach(|| print("  after each"));

    mocha::describe("leaders", || {
        mocha::before("a description", || print("before leaders"));
        mocha::beforeEach(|| print("    before each leader"));
        mocha::afterEach(|| print("    after each leader"));
        mocha::after(|| print("after leaders"));

        mocha::it(
            "resign",
            js::function(
                |function__| { js::print_line("      count", this.count); },
                #{ constructor: true, global_this: true }
            )
        );
        mocha::it("resign", || {
            throw js::error("still the leader");
        });
        mocha::xit("return", || print("never"));
    });

    mocha::it("are counted", || print("      limit", global::limit));

    mocha::xdescribe("views", || {
        mocha::before(|| print("never"));
        mocha::it("follow", || print("never"));
    });

    mocha::describe("followers", || {
        mocha::before(|| {
            throw js::error("no followers");
        });
        mocha::after(|| print("after followers"));
        mocha::it("catch up", || print("never"));
        mocha::it("are dropped", || print("never"));
    });
});

const limit = 3;

mocha::run();
