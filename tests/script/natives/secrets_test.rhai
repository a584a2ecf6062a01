//! A failed assertion or wait masks a value by the key under which it was read.

const FIELD = "password";

fn cluster() { #{ agents: 1 } }

fn read(path) { agency::get(path) }
fn checked_read(path) { let value = (); assert({ value = read(path); value } != ()); value }
fn member(name) { agency::get("App")?[name] }
fn stored() { agency::get("App")?.password }
fn by_constant() { agency::get("App")?[global::FIELD] }
fn login(options) { 401 }

fn test_all_values_of_an_attempt_that_reads_a_secret_name_are_masked() {
    let wanted = "plum" + 4711;
    let key = "pass" + "word";
    let paths = #{ first: "App/" + key };
    let spec = #{ fields: [key] };
    let limit = #{ timeout: 1 };
    let retries = #{ timeout: 1, kinds: ["assert.equal"] };

    for present in [#{}, #{ password: "plum0" }] {
        agency::set("App", present);
        for wait in [
            || agency::wait_until("App/password", |now| now == wanted, limit),
            || agency::wait_until("App/token/value", |now| now == wanted, limit),
            || agency::wait_until("App", |app| app?.password == wanted || wanted == "", limit),
            || wait::poll(|| stored() == wanted, limit),
            || wait::poll(|| [stored(), wanted], limit),
            || wait::poll(|| read(paths.first) == wanted, limit),
            || wait::poll(|| member("password") in [wanted], limit),
            || wait::poll(|| `${member(key)} is not ${wanted}`, limit),
            || wait::poll(|| by_constant() == wanted, limit),
            || wait::poll(|| agency::get("App")?[spec.fields[0]] == wanted, limit),
            || wait::poll(|| [member(spec.fields[0]), wanted], limit),
            || wait::retry(|| assert::equal(stored(), wanted), retries),
        ] {
            let failure = ();
            try { wait.call(); } catch (error) { failure = error; }
            assert::contains(failure.message, "SECRET");
            assert("plum" !in failure.message + failure.context.to_string(), failure.message);
        }
    }
}

fn test_a_wait_that_reads_no_secret_shows_its_values() {
    let token = stored();
    let check = || login(#{ jwt_token: token }) == 200;
    let failure = assert::throws(|| wait::poll(check, #{ timeout: 1 }), "wait.timeout");
    assert::contains(failure.message, "401 == 200 is false");
}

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

fn test_a_value_that_a_path_has_taken_from_below_a_secret_name_is_not_shown() {
    agency::set("Vault", #{ token: #{ first: "plum" + 4711 }, owner: "ada" });
    let vault = agency::get("Vault");
    let hidden = "Vault/tok" + "en/first";

    for check in [
        || assert::equal(agency::get("Vault/token/first"), 1),
        || assert::equal(1, read(hidden)),
        || assert::equal(agency::select("Vault/token/*")[0].value, 1),
        || assert::equal(agency::select("Vault/*/first").map(|row| row.value), []),
        || assert::equal(vault.select("*/first")[0].value, 1),
        || assert::equal(json::get(vault, "token/first"), 1),
        || assert::equal(model::read(#{ arango: #{ Plan: #{}, Vault: vault } }).get(hidden), 1),
        || assert(agency::get(hidden) == "other"),
        || assert(agency::select("Vault/*/first")[0].value in ["other"]),
        || assert(agency::select("Vault/*/first").all(|row| row.value == "other")),
        || assert(vault.token.values().some(|value| value == "other")),
        || assert::equal(task::all([|| read(hidden)])[0], 1),
        || assert::equal(checked_read(hidden), 1),
        || assert::throws(|| read(hidden)),
        || assert::throws(|| vault.token.first),
        || assert::throws(|| { throw vault.token.first; }, "other.kind"),
        || assert::equal([vault].map(|it| [it].map(|inner| inner.token.first)), []),
        || assert([vault].map(|it| it.token.first).all(|value| value == "other")),
        || js::execute_script("var all = [{ token: 'pl' + 'um' }];\nassertEqual([], all.map(it => it.token))"),
        || js::execute_script("assertEqual(1, _.get({ token: { first: 'pl' + 'um' } }, 'token.first'))"),
    ] {
        let failure = ();
        try { check.call(); } catch (error) { failure = error; }
        assert::contains(failure.message, "SECRET");
        assert("plum" !in failure.message + failure.context.to_string(), failure.message);
    }

    agency::get(hidden);
    assert::contains(assert::throws(|| assert::equal(read("Vault/owner"), ""), "assert.equal").message, "ada");
}

fn compare(seen) { assert::equal(seen, "another"); }

fn test_a_secret_that_has_been_read_is_masked_by_its_value() {
    let serial = cell::create(0);
    let store = || {
        serial.set(serial.get() + 1);
        let secret = `pear${serial.get()}`;
        agency::set("Shop", #{ rootPassword: secret, token: #{ parts: [secret] } });
        secret
    };

    for read in [
        |text| agency::get("Shop").rootPassword,
        |text| agency::get("Shop").token.parts[0],
        |text| agency::get("Shop/rootPassword"),
        |text| agency::tree("Shop").rootPassword,
        |text| agency::tree("Shop/token").parts[0],
        |text| json::get(agency::tree("Shop"), "token/parts/0"),
        |text| agency::select("Shop/*/parts")[0].value[0],
        |text| agency::wait_until("Shop/token/parts", |now| true)[0],
        |text| json::parse(`{"client_secret": "${text}"}`).client_secret,
        |text| vpack::decode(vpack::encode(#{ passwd: text })).passwd,
        |text| js::execute_script(`JSON.parse('{"a": {"jwt": ["${text}"]}}').a.jwt[0]`),
    ] {
        let seen = read.call(store.call());
        for use_it in [|| compare(seen), || compare([seen])] {
            let failure = assert::throws(use_it, "assert.equal");
            assert::contains(failure.message, "SECRET");
            assert("pear" !in failure.message, failure.message);
        }
    }

    assert::contains(assert::throws(|| compare("pe" + "ar"), "assert.equal").message, "pear");
}
