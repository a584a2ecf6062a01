//! A failed assertion or wait masks a value by the key under which it was read.

fn cluster() { #{ agents: 1 } }

fn test_a_value_that_was_read_under_a_secret_name_is_not_shown() {
    let account = #{ name: "ada", password: "plum" + 4711 };
    let key = "password";
    let agency = agency::current();
    agency.set("App/password", account.password);

    for failure in [
        assert::throws(|| assert(account.password == ""), "assert.is_true"),
        assert::throws(|| assert("" in [] || "" == account[key]), "assert.is_true"),
        assert::throws(|| assert(account.password in ["a"]), "assert.is_true"),
        assert::throws(|| assert(`${account.password}` + "" == account.password.to_lower() + "!"), "assert.is_true"),
        assert::throws(|| assert::equal([account.password], []), "assert.equal"),
        assert::throws(|| assert::equal(account["password"], ""), "assert.equal"),
        assert::throws(|| assert::equal("", account[key] ?? "none"), "assert.equal"),
        assert::throws(|| assert::matches(agency.get("App/password"), "^$"), "assert.matches"),
        assert::throws(|| agency.wait_until("App/password", |now| false, #{ timeout: 1 }), "wait.timeout"),
        assert::throws(|| wait::poll(|| account.password, #{ timeout: 1 }), "wait.timeout"),
    ] {
        assert("plum" !in failure.message + failure.context.to_string(), failure.message);
    }

    key = "name";
    assert::contains(assert::throws(|| assert::equal(account[key], ""), "assert.equal").message, "ada");
}
