import "arangosh/mocha" as mocha;

mocha::describe("shards", js::function(|function__| {
    mocha::before(
        js::function(
            |function__| { this.count = 2; print("before shards"); },
            #{ constructor: true, global_this: true }
        )
    );
    mocha::after(js::function(|function__| print("after shards"), #{}));
    mocha::beforeEach(js::function(|function__| print("  before each"), #{}));
    mocha::afterEach(js::function(|function__| print("  after each"), #{}));

    mocha::describe("leaders", js::function(|function__| {
        mocha::before("a description", js::function(|function__| print("before leaders"), #{}));
        mocha::beforeEach(js::function(|function__| print("    before each leader"), #{}));
        mocha::afterEach(js::function(|function__| print("    after each leader"), #{}));
        mocha::after(js::function(|function__| print("after leaders"), #{}));

        mocha::it(
            "resign",
            js::function(
                |function__| { js::print_line("      count", js::property(this, "count")); },
                #{ constructor: true, global_this: true }
            )
        );
        mocha::it("resign", js::function(|function__| {
            throw js::error("still the leader");
        }, #{}));
        mocha::xit("return", js::function(|function__| print("never"), #{}));
    }, #{}));

    mocha::it("are counted", js::function(|function__| print("      limit", global::limit), #{}));

    mocha::xdescribe("views", js::function(|function__| {
        mocha::before(js::function(|function__| print("never"), #{}));
        mocha::it("follow", js::function(|function__| print("never"), #{}));
    }, #{}));

    mocha::describe("followers", js::function(|function__| {
        mocha::before(js::function(|function__| {
            throw js::error("no followers");
        }, #{}));
        mocha::after(js::function(|function__| print("after followers"), #{}));
        mocha::it("catch up", js::function(|function__| print("never"), #{}));
        mocha::it("are dropped", js::function(|function__| print("never"), #{}));
    }, #{}));
}, #{ constructor: true }));

const limit = 3;

mocha::run();
