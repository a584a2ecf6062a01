//! Requests that have to succeed, for the modules of `agency/`.

/// Sends a request to a server, and returns the parsed body of the response; `()` if it is empty.
///
/// Errors: those of `server.request`; unless the status is 2xx, `agency.unauthorized`, `agency.forbidden`,
/// `agency.precondition_failed` or `agency.bad_response`, with the status as `code`.
fn to_server(server, method, path, options) {
    let response = server.request(method, path, options);
    if response.code in 200..300 {
        return if response.body == "" { () } else { json::parse(response.body) };
    }

    let kind = switch response.code {
        401 => "agency.unauthorized",
        403 => "agency.forbidden",
        412 => "agency.precondition_failed",
        _ => "agency.bad_response",
    };
    // Prefer the server's message, but keep the whole body if it is not one of ArangoDB's errors.
    let reason = response.body;
    try { reason = json::parse(reason).errorMessage ?? reason; } catch {}

    let message = `${method} ${path} failed on ${server.name} with status ${response.code}: ${reason}`;
    throw errors::of_kind(kind, message, #{ op: method, path: path, body: response.body }) + #{ code: response.code };
}

/// Like `to_server`, for a request that must not be repeated: unless it was refused, the `outcome` of its error is
/// "unknown".
fn once(server, method, path, options) {
    try {
        return to_server(server, method, path, options);
    } catch (error) {
        let is_lost = error.kind != "http.unreachable" && error.context.server != ();
        if is_lost || (error.code ?? 0) >= 500 {
            error.context.outcome = "unknown";
        }
        throw error;
    }
}

/// Returns the result of `send`, which sends an idempotent request to one server, and repeats it once if it is lost.
fn idempotent(options, send) { wait::retry(send, #{ label: "a response", attempts: 2, timeout: options.timeout }) }

/// Like `to_server`, for the first coordinator that can be reached.
///
/// Errors: `cluster.no_coordinator` if none is running; those of `to_server`.
fn to_coordinator(cluster, method, path, options) {
    let failure = errors::of_kind("cluster.no_coordinator", `${method} ${path} needs a running coordinator`);

    // A coordinator that has not responded at once may only be slow, so it is tried after the others.
    let running = [];
    let uncertain = [];
    for coordinator in cluster.servers("coordinator") {
        switch coordinator.state() {
            "running" => running.push(coordinator),
            "unreachable" | "unknown" => uncertain.push(coordinator),
        }
    }

    for coordinator in running + uncertain {
        try {
            return to_server(coordinator, method, path, options);
        } catch (error) {
            // After any other error the request may have arrived, so it must not be sent again.
            if errors::normalize(error).kind != "http.unreachable" { throw; }
            failure = error;
        }
    }
    throw failure;
}
