//! Rewrites hints for embedding programs. The original hints name command-line options that such programs lack.

use super::ScriptError;

/// Rewrites the advice in an error so that it names host settings instead of command-line options.
pub(super) fn replace_option_names(error: &mut ScriptError) {
    match &mut error.hint {
        Some(hint) => replace_advice(&error.kind, hint),
        None => replace_in_message(&error.kind, &mut error.message),
    }
    // drop hints that still name command-line options
    error
        .hint
        .take_if(|hint| hint.contains(" --") || hint.starts_with("--"));
}

/// As [`replace_option_names`], for the message of an error without a hint.
pub(super) fn replace_in_message(kind: &str, message: &mut String) {
    // names of files and servers may contain hyphens
    if message.contains(" --") {
        replace_advice(kind, message);
    }
}

/// Replaces the last clause that names an option. A clause starts after `; ` or `: ` and ends at the next semicolon.
fn replace_advice(kind: &str, text: &mut String) {
    if let (Some(advice), Some(option)) = (advice_for(kind), text.rfind("--")) {
        let marks = ["; ", ": "].iter().filter_map(|mark| text[..option].rfind(*mark));
        let start = marks.max().map_or(0, |mark| mark + 2);
        let end = text[option..].find(';').map_or(text.len(), |end| option + end);
        text.replace_range(start..end, advice);
    }
}

/// Replacement of the clause that names options, by error kind.
fn advice_for(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "permission.files" => "allow its directory in the `permissions` of the host",
        "permission.network" => "allow the server in the `permissions` of the host",
        "permission.environment" => "allow the variable in the `permissions` of the host",
        "permission.ports" | "permission.processes" | "permission.agency_writes" => {
            "allow it in the `permissions` of the host"
        }
        "deadline.reached" => "give it more time with the `deadline` of the host, or find what it waits for",
        "limit.operations" => "is there an infinite loop? the `limits` of the host can be raised",
        "limit.output" => "print less, or raise the `limits` of the host",
        "limit.size" | "limit.memory" => "the `limits` of the host can be raised",
        "agency.unreachable" => "is an agent running there?",
        "agency.unauthorized" => "give the host the JWT secret of the agents",
        "http.tls_client" => "give the host a client certificate that the server trusts",
        "http.tls" => "give the host the trusted CA certificate, or let it accept any certificate",
        "http.plaintext_auth" => "to trust an agent without TLS, name it among the endpoints of the target, too",
        "agency.no_target" => "give the host a target, or use agency::connect(#{ endpoints: [...] })",
        "arango.no_connection" => "give the host a target, or use arango::reconnect(endpoint)",
        "cluster.not_ours" => "give the host a target with servers",
        "test.deadline" => "the settings of the test run contain the time limit of all tests",
        "test.timeout" => "`timeout` in the settings of the test run is the time limit of a test",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::host::Host;

    #[test]
    fn advice_names_settings_of_the_host() {
        let host = Host::builder().build().unwrap();
        for (code, advice) in [
            (
                "fs::read(\"/x--y\")",
                "run; allow its directory in the `permissions` of the host",
            ),
            ("cluster::current()", "cluster: give the host a target with servers"),
            (
                "arango::get(\"/x\")",
                "server: give the host a target, or use arango::reconnect(endpoint)",
            ),
            (
                "agency::current()",
                "agency: give the host a target, or use agency::connect(#{ endpoints: [...] })",
            ),
        ] {
            let message = host.eval(code).unwrap_err().message();
            assert!(message.ends_with(advice), "{message}");
        }

        let limited = Host::builder().deadline(Duration::from_millis(1)).build().unwrap();
        let error = limited.eval("sleep(60)").unwrap_err();
        let hint = "give it more time with the `deadline` of the host, or find what it waits for";
        assert_eq!(error.script().unwrap().hint.as_deref(), Some(hint));
    }
}
