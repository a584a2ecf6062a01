//! arangosh's calls behind a gateway whose session expires.

use std::sync::atomic::{AtomicBool, Ordering};

use agencysh::unstable::Target;
use agencysh::{Host, Permissions};
use agencysh_client::ClientAuth;
use agencysh_client::http::Endpoint;

use crate::server::{MockServer, json, respond};

#[test]
fn a_redirect_fails_a_call_unless_it_is_the_servers_own() {
    let has_expired = AtomicBool::new(false);
    let server = MockServer::start(move |request| {
        let is_version = request.target.contains("/_api/version");
        if is_version && !has_expired.load(Ordering::Relaxed) {
            return json(200, r#"{"server": "arango", "version": "3.12.0"}"#);
        }
        has_expired.fetch_or(request.target.ends_with("/expire"), Ordering::Relaxed);
        respond(302, &[("location", "/sign-in")], "")
    });
    let target = Target::agency(vec![Endpoint::parse(&server.url).unwrap()], ClientAuth::default());
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .build()
        .unwrap();

    let script = r#"
        import "arangosh/arango" as connection;
        import "arangosh/internal" as internal;
        import "arangosh/users" as users;

        assert::equal(connection::GET_RAW("/").code, 302);
        for request in [
            || users::update("root", "secret"),
            || internal::isCluster(),
            || internal::debugCanUseFailAt(),
            || connection::PUT("/expire"),
            || connection::GET_RAW("/"),
        ] {
            assert::contains(assert::throws(request).message, "a redirect to '/sign-in'");
        }
    "#;
    drop(host.eval(script).unwrap());
}
