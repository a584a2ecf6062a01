// A runner loads such a file twice: with getOptions true, to learn the options of the servers, and with false, to run
// it.

if test::in_phase("getOptions") == true {
    return js::object(#{ "log.level": "info" });
}
print("the tests run");
