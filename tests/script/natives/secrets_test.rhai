//! A failed assertion or wait masks the strings that have been read as secrets, and those that are compared with one.

fn cluster() { #{ agents: 1 } }

fn read(path) { agency::get(path) }
fn login(options) { 401 }
fn compare(seen) { assert::equal(seen, "another"); }
fn assert_same(seen, expected) { assert::equal(seen, expected); }

fn failure_of(action) {
    try { action.call(); } catch (error) { return error; }
    throw "nothing has failed";
}

fn check_masked(action) {
    let failure = failure_of(action);
    assert::contains(failure.message, "SECRET");
    assert("plum" !in failure.message + (failure?.context ?? ""), failure.message);
}

fn test_the_strings_beside_an_operand_with_a_secret_name_are_masked() {
    let account = #{ name: "ada", password: "plum" + 4711, token: #{ first: "plum" + 1 } };
    let rootPassword = "plum" + 2;
    let other = "plum" + 3;

    for action in [
        || assert(account.password == other),
        || assert("" in [] || other == account["password"]),
        || assert(account.password in [other]),
        || assert(`${rootPassword}!` == other),
        || assert(other == "x" + rootPassword.to_lower()),
        || assert(account.token.values().all(|value| value == other)),
        || assert::equal([account.password, 1], [other, 2]),
        || assert::equal(other, account?.password ?? "none"),
        || assert::equal(#{ copy: account.token.first }, #{ copy: other }),
        || assert::equal(read("App/password"), other),
        || assert::equal(read(`App/${account.name}/token/first`), other),
        || assert::equal(#{ token: #{ plum: 1 } }.token, #{}),
        || assert::contains(rootPassword, other),
        || assert::matches(rootPassword, other),
        || wait::poll(|| account.password == other, #{ timeout: 1 }),
        || wait::poll(|| `still ${account.password}`, #{ timeout: 1 }),
        || wait::retry(|| assert::equal(account.password, other), #{ timeout: 1, kinds: ["assert.equal"] }),
    ] {
        check_masked(action);
    }

    for code in [
        "assertEqual(other, user.password)",
        "assertIdentical(`a ${user.password}`, other)",
        "assertMatch(/^$/, 'a' + user['password'].trim())",
        "require('jsunity').jsUnity.assertions.assertEqual([other], [user.password, ...[]])",
        "const { expect } = require('chai'); expect(other).to.equal(user.password)",
    ] {
        let text = "var user = { password: 'pl' + 'um5' }, other = 'pl' + 'um6';\n" + code;
        let failure = failure_of(|| js::execute_script(text));
        assert::contains(failure.message, "SECRET");
        assert("plum" !in failure.message, failure.message);
    }
}

fn test_a_wait_for_a_secret_path_masks_what_it_compares() {
    let wanted = "plum" + 4712;
    let limit = #{ timeout: 1 };

    for present in [#{}, #{ password: "plum0" }] {
        agency::set("App", present);
        check_masked(|| agency::wait_until("App/password", |now| now == wanted, limit));
        check_masked(|| agency::wait_until("App/token/value", |now| now == wanted, limit));
        check_masked(|| agency::wait_until("App", |app| app?.password == wanted, limit));
        check_masked(|| agency::wait_until("App/password", |now| assert::equal(now, wanted), limit));
    }
}

fn test_numbers_and_the_data_of_the_script_are_shown() {
    let token = 4711;
    let secret = "own" + " words";
    let copy = secret;

    for row in [
        [|| assert::equal(token, 1), "4711 is not the expected 1"],
        [|| assert(token + 1 < 5), "4712 < 5"],
        [|| assert::equal([secret, token], []), "4711"],
        [|| assert::equal(secret.len(), 1), "9 is not"],
        [|| js::execute_script("var token = 4711; assertEqual(1, token)"), "4711"],
        [|| wait::poll(|| login(#{ jwt_token: secret }) == 200, #{ timeout: 1 }), "401 == 200 is false"],
        [|| assert::equal(copy, "password"), "own words"],
        [|| compare(secret), "own words"],
        [|| assert_same(secret, ""), "own words"],
    ] {
        assert::contains(failure_of(row[0]).message, row[1]);
    }
}

fn test_a_secret_that_has_been_read_is_masked_by_its_value() {
    let serial = cell::create(0);
    let store = || {
        serial.set(serial.get() + 1);
        let secret = `pear${serial.get()}`;
        agency::set("Shop", #{ rootPassword: secret, token: #{ parts: [secret] } });
        secret
    };

    for reader in [
        |text| agency::get("Shop").rootPassword,
        |text| agency::get("Shop").token.parts[0],
        |text| agency::get("Shop/rootPassword"),
        |text| agency::tree("Shop").rootPassword,
        |text| agency::tree("Shop/token").parts[0],
        |text| json::get(agency::tree("Shop"), "token/parts/0"),
        |text| agency::select("Shop/*/parts")[0].value[0],
        |text| agency::wait_until("Shop/token/parts", |now| true)[0],
        |text| task::all([|| read("Shop/token")])[0].parts[0],
        |text| json::parse(`{"client_secret": "${text}"}`).client_secret,
        |text| parse_json(`{"users": [{"password": "${text}"}]}`).users[0].password,
        |text| vpack::decode(vpack::encode(#{ passwd: text })).passwd,
        |text| js::execute_script(`JSON.parse('{"a": {"jwt": ["${text}"]}}').a.jwt[0]`),
        |text| js::execute_script(`_.get({ token: { first: "${text}" } }, "token.first")`),
    ] {
        let seen = reader.call(store.call());
        for use_it in [
            || compare(seen),
            || compare([seen]),
            || assert(seen == "another"),
            || assert::throws(|| seen),
            || assert::throws(|| { throw seen; }, "other.kind"),
            || wait::poll(|| seen, #{ timeout: 1 }),
        ] {
            let failure = failure_of(use_it);
            assert::contains(failure.message, "SECRET");
            assert("pear" !in failure.message, failure.message);
        }
    }

    assert::contains(assert::throws(|| compare("pe" + "ar"), "assert.equal").message, "pear");
}
