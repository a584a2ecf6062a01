//! `run` of arangosh's `@arangodb/testutils/client-tools`: JavaScript that runs in the background, in other shells.
//!
//! Each shell is an agencysh with the current connection. A test keeps a list of `clients`, each with a shell as its
//! member `client`. With simulated servers, which no other process can reach, the test is unsupported.
//!
//! Unlike in arangosh, a shell that ends with an error fails the test that joins it. Otherwise, a test of concurrent
//! clients would pass although none of them has run.
//!
//! ```rhai
//! import "arangosh/testutils/shells" as shells;
//! assert::equal(shells::joinFinishedBGShells(#{}, js::list([])), 0);
//! ```

/// Starts a shell that runs `code`, and returns its `pid`, `file` and `logFile`.
///
/// `shells::launchPlainSnippetInBG(code: string, name: string) -> Object`
///
/// Errors: those of `process::start_script`.
fn launchPlainSnippetInBG(code, name) {
    let file = `${fs::temp_file()}-${js::text(name)}.js`;
    let output = #{ file: `${file}.log`, append: true };
    fs::write(file, code);
    try {
        let child = process::start_script(file, #{ stdout: output, stderr: output });
        return js::object(#{ file: file, logFile: output.file, pid: child.pid });
    } catch (error) {
        fs::remove_file(file);
        throw error;
    }
}

/// Starts a shell that repeats `code` until `collection` has a document `stop`, and returns it as a client.
///
/// `shells::launchSnippetInBG(options: any, code: string, key: string, collection: string, once?: boolean) -> Object`
///
/// The code may ask for that document with `checkStop()`, and end the repetition with `return false`. Finally, the
/// shell inserts a document `key` with `done` and the number of `iterations`.
/// Errors: those of `process::start_script`.
fn launchSnippetInBG(options, code, key, collection) { launchSnippetInBG(options, code, key, collection, false) }
fn launchSnippetInBG(_options, code, key, collection, once) {
    let signals = `db._collection(${js::stringify(collection)})`;
    let program = `
        function checkStop() { return ${signals}.exists("stop") !== false; }
        function iteration() {
            ${code};
            return ${!js::truthy(once)};
        }
        let iterations = 1;
        while (iteration() && !checkStop()) iterations++;
        ${signals}.insert({ _key: ${js::stringify(key)}, done: true, iterations });`;

    let shell = launchPlainSnippetInBG(program, key);
    js::object(#{ client: shell, done: false, file: shell.file, key: key })
}

/// Sets `done` and `failed` of the clients whose shells have ended, and returns how many are still running.
///
/// `shells::joinFinishedBGShells(options: any, clients: List) -> integer`
///
/// Errors: `process.failed` with the output of a shell that has failed.
fn joinFinishedBGShells(_options, clients) {
    for client in running(clients) {
        let status = process::status(client.client.pid);
        if status.status == "RUNNING" {
            continue;
        }

        let output = finish(client);
        client.failed = status.get("exit") != 0;
        if client.failed {
            throw errors::of_kind("process.failed", "a shell in the background has failed:\n" + output);
        }
    }
    running(clients).len()
}

/// Waits until the shells of all clients have ended. As in arangosh, `limit` is in units of half a second.
///
/// `shells::joinBGShells(options: any, clients: List, limit: number, collection?: string) -> ()`
///
/// Errors: `wait.timeout`; those of `joinFinishedBGShells`.
fn joinBGShells(options, clients, limit, _collection) { joinBGShells(options, clients, limit) }
fn joinBGShells(options, clients, limit) {
    wait::poll(|| {
        let count = joinFinishedBGShells(options, clients);
        if count == 0 { true } else { `${count} still running` }
    }, #{ label: "the shells in the background", timeout: limit / 2.0 });
}

/// Kills the shells that have not been joined.
///
/// `shells::cleanupBGShells(clients: List, collection?: string) -> ()`
fn cleanupBGShells(clients, _collection) { cleanupBGShells(clients) }
fn cleanupBGShells(clients) {
    for client in running(clients) {
        process::kill(client.client.pid, process::SIGKILL);
        finish(client);
    }
}

private fn running(clients) {
    let found = [];
    for client in clients {
        if !js::truthy(client.done) {
            found.push(client);
        }
    }
    found
}

// Marks a client as done, removes the files of its shell, and returns the shell's output.
private fn finish(client) {
    let shell = client.client;
    let output = fs::read(shell.logFile);
    fs::remove_file(shell.logFile);
    fs::remove_file(shell.file);
    client.done = true;
    output
}
