const Login = js::function(js::class("Login", js::object(#{
    "[[private Login]]#password": (),
    "field [[private Login]]#attempts": js::function(
        |function__| js::list(),
        #{ name: "#attempts", constructor: true }
    ),
    "static [[private Login]]#count": 0,
    constructor: js::function(
        |function__, user, password| {
            this.user = user;
            this["[[private Login]]#password"] = password;
            global::Login["[[private Login]]#count"] = js::increment(global::Login["[[private Login]]#count"]);
        },
        #{ name: "new Login", length: 2 }
    ),
    "[[private Login]]#matches": js::function(
        |function__, text| { js::identical(text, js::property(this, "[[private Login]]#password")) },
        #{ name: "#matches", length: 1 }
    ),
    "get [[private Login]]#tries": js::function(
        |function__| { js::property(js::property(this, "[[private Login]]#attempts"), "length") },
        #{ name: "#tries" }
    ),
    check: js::function(
        |function__, text| {
            js::property(this, "[[private Login]]#attempts").push(text);
            `${js::text({ let value = this; js::apply(js::property(value, "[[private Login]]#matches"), value, [text]) })} ${js::text(js::property(this, "[[private Login]]#tries"))} ${js::text(js::property(global::Login, "[[private Login]]#count"))}`
        },
        #{ name: "check", length: 1 }
    ),
    change: js::function(
        |function__, text| {
            js::append_member(this, "[[private Login]]#password", this["[[private Login]]#password"], text);
        },
        #{ name: "change", length: 1 }
    ),
    "static isLogin": js::function(
        |function__, value| { js::in_object("[[private Login]]#password", value) },
        #{ name: "isLogin", length: 1 }
    ),
})), #{ name: "Login", length: 2, constructor: true });
let Admin = js::function(js::class("Admin", Login, #{
    "[[private Admin]]#password": "other",
    own: js::function(|function__| { js::property(this, "[[private Admin]]#password") }, #{ name: "own" }),
}), #{ name: "Admin", constructor: true });

let admin = js::freeze(js::construct(Admin, "root", "a"));
admin.change("b");
js::print_line(admin.check("ab"), admin.own(), js::typeof(js::property(admin, "#password")));
js::print_line(js::stringify(admin), js::property_names(admin).join(), js::keys(Login).length);
js::print_line(global::Login.isLogin(admin), global::Login.isLogin(js::assign(#{}, admin)));
try {
    js::apply_method(admin.own, "call", [#{}]);
} catch (error) {
    let error = js::caught(error);
    js::print_line(js::property(error, "name"));
}
