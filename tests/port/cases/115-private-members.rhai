const Login = js::class("Login", js::object(#{
    "[[private Login]]#password": (),
    "field [[private Login]]#attempts": || js::list(),
    "static [[private Login]]#count": 0,
    constructor: |user, password| {
        this.user = user;
        this["[[private Login]]#password"] = password;
        global::Login["[[private Login]]#count"] = js::increment(global::Login["[[private Login]]#count"]);
    },
    "[[private Login]]#matches": |text| { js::identical(text, js::property(this, "[[private Login]]#password")) },
    "get [[private Login]]#tries": || { js::property(this, "[[private Login]]#attempts").length },
    check: |text| {
        js::property(this, "[[private Login]]#attempts").push(text);
        `${js::text({ let value = this; js::apply(js::property(value, "[[private Login]]#matches"), value, [text]) })} ${js::text(js::property(this, "[[private Login]]#tries"))} ${js::text(js::property(global::Login, "[[private Login]]#count"))}`
    },
    change: |text| { js::append_member(this, "[[private Login]]#password", this["[[private Login]]#password"], text); },
    "static isLogin": |value| { js::in_object("[[private Login]]#password", value) },
}));
let Admin = js::class("Admin", Login, #{
    "[[private Admin]]#password": "other",
    own: || { js::property(this, "[[private Admin]]#password") },
});

let admin = js::freeze(js::construct(Admin, "root", "a"));
admin.change("b");
js::print_line(admin.check("ab"), admin.own(), js::typeof(js::property(admin, "#password")));
js::print_line(js::stringify(admin), js::property_names(admin).join(), js::keys(Login).length);
js::print_line(global::Login.isLogin(admin), global::Login.isLogin(js::assign(#{}, admin)));
try {
    js::apply_method(admin.own, "call", [#{}]);
} catch (error) {
    let error = js::caught(error);
    js::print_line(error.name);
}
