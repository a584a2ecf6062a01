//! Credentials are never sent from TLS to plain HTTP.

use agencysh_client::ClientAuth;
use agencysh_client::http::{Auth, HttpClient, HttpError, HttpOptions, Request, TlsOptions};

use super::*;
use crate::tls::start_tls;

fn http() -> HttpClient {
    HttpClient::new(HttpOptions {
        tls: TlsOptions::INSECURE,
        ..HttpOptions::default()
    })
    .unwrap()
}

/// A server with TLS that redirects to another server.
fn redirecting_to(url: &str) -> String {
    let url = url.to_owned();
    start_tls(move |request| redirect(307, &format!("{url}{}", request.target)))
}

#[test]
fn a_redirect_from_https_to_http_is_not_followed_with_credentials_or_a_body() {
    let plain = MockServer::start(|_| json(200, "[{}]"));
    let url = redirecting_to(&plain.url);
    let get = || Request::new("GET", &url).max_redirects(5);
    let password = Auth::Basic {
        username: "root".to_owned(),
        password: "pw".to_owned(),
    };

    for request in [
        get().auth(Some(Auth::Bearer("T".to_owned()))),
        get().auth(Some(password)),
        get().header("Authorization", "bearer T"),
        get().header("cookie", "session=T"),
        Request::new("POST", &url).max_redirects(5).body(r#"{"password":"pw"}"#),
    ] {
        let error = http().send(request.clone(), &RunControl::default()).unwrap_err();
        assert_eq!(error.kind(), "http.plaintext_auth", "{request:?}: {error}");

        // The same holds after a redirect within TLS.
        let mut request = request;
        request.url = redirecting_to(&url);
        let error = http().send(request, &RunControl::default()).unwrap_err();
        assert_eq!(error.kind(), "http.plaintext_auth", "{error}");
    }

    assert!(plain.requests().is_empty(), "{:?}", plain.requests());
    assert_eq!(http().send(get(), &RunControl::default()).unwrap().status, 200);
}

#[test]
fn credentials_are_forwarded_to_another_https_server() {
    let (sender, receiver) = std::sync::mpsc::channel();
    let other = start_tls(move |request| {
        sender.send(request.header("authorization").map(str::to_owned)).unwrap();
        json(200, "{}")
    });

    let request = Request::new("GET", redirecting_to(&other)).max_redirects(1);
    let request = request.auth(Some(Auth::Bearer("T".to_owned())));
    http().send(request, &RunControl::default()).unwrap();
    assert_eq!(receiver.recv().unwrap().unwrap(), "bearer T");
}

/// A client with a token that accepts any certificate.
fn connect(urls: &[&str]) -> AgencyClient {
    let options = ClientOptions {
        endpoints: urls.iter().map(|url| Endpoint::parse(url).unwrap()).collect(),
        access: agencysh_client::ServerAccess {
            auth: ClientAuth::Token("T".to_owned()),
            tls: TlsOptions::INSECURE,
            ..Default::default()
        },
        ..ClientOptions::default()
    };
    AgencyClient::new(options, RunControl::default()).unwrap()
}

#[test]
fn tokens_for_agents_with_tls_are_not_sent_to_agents_without() {
    let plain = MockServer::start(|request| match &*request.target {
        "/_api/agency/config" => json(200, r#"{"configuration":{"id":"A"}}"#),
        _ => json(200, r#"[{"arango":{"x":1}}]"#),
    });
    let address = plain.url.trim_start_matches("http://").to_owned();
    let plain_url = plain.url.clone();
    let secure = start_tls(move |request| {
        if request.target.ends_with("/config") {
            json(
                200,
                &format!(r#"{{"leaderId":"A","configuration":{{"pool":{{"A":"tcp://{address}"}}}}}}"#),
            )
        } else {
            redirect(307, &format!("{plain_url}{}", request.target))
        }
    });

    let calls: [fn(&AgencyClient) -> ClientError; 4] = [
        |client| client.get("x").unwrap_err(),
        |client| client.set("x", value!(1)).unwrap_err(),
        |client| client.leader().unwrap_err(),
        |client| client.state(Some("A")).unwrap_err(),
    ];

    for url in [secure.clone(), secure.replace("https://", "ssl://")] {
        for call in calls {
            let error = call(&connect(&[&url]));
            assert_eq!(error.kind(), "http.plaintext_auth", "{error}");
        }
        let health = connect(&[&url]).health().unwrap();
        assert!(
            health.agents[0].error.as_ref().unwrap().contains("has no TLS"),
            "{health:?}"
        );
    }
    assert!(plain.requests().is_empty(), "{:?}", plain.requests());

    // Explicitly listed endpoints are trusted.
    assert_eq!(connect(&[&secure, &plain.url]).get("x").unwrap(), Some(value!(1)));
}

#[test]
fn redirects_to_unix_sockets_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("private.sock");
    let private = std::os::unix::net::UnixListener::bind(&path).unwrap();
    private.set_nonblocking(true).unwrap();
    let endpoint = format!("unix://{}", path.display());
    let url = Endpoint::parse(&endpoint).unwrap().url();
    let server = MockServer::start(move |request| match request.target.as_str() {
        "/_api/agency/config" => json(
            200,
            &format!(r#"{{"leaderId":"A","configuration":{{"pool":{{"A":"{endpoint}"}}}}}}"#),
        ),
        _ => redirect(307, &url),
    });

    let request = Request::new("POST", &server.url).body("x").max_redirects(1);
    let error = http().send(request, &RunControl::default()).unwrap_err();
    assert!(matches!(error, HttpError::BadRedirect { .. }), "{error:?}");

    let error = client(&server).state(Some("A")).unwrap_err();
    assert_eq!(error.kind(), "agency.bad_response", "{error}");
    assert_eq!(private.accept().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
}
