//! The credentials, the trust and the route with which running servers are reached.

use std::io::IsTerminal;

use agencysh_client::http::{Routing, TlsOptions};
use agencysh_client::{ConnectionSettings, ConnectionSettingsError};
use agencysh_cluster::Topology;
use agencysh_logging::secrets::mask_endpoint;
use agencysh_natives::with_causes;
use agencysh_os::text::{decode, decode_document};
use clap::ArgMatches;
use clap::parser::ValueSource;

use super::{ConnectionArgs, ServerOptions};
use crate::console::{CommandResult, UsageError, parent};
use crate::host::HostSettings;
use crate::host::target_choice::{Servers, TargetChoice};

impl ConnectionArgs {
    /// Drops the values of environment variables that contradict an option on the command line.
    pub(super) fn prefer_command_line(&mut self, matches: &ArgMatches) {
        let is_given = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
        let has_token = is_given("jwt_secret_file") || is_given("jwt_token");
        let has_user = is_given("username") || is_given("password") || is_given("password_file");

        // Credentials of different kinds exclude each other. But a variable may complete an option of its own kind,
        // as AGENCYSH_PASSWORD_FILE does for --username.
        if has_token || has_user {
            if !is_given("jwt_secret_file") {
                self.jwt_secret_file = None;
            }
            if !is_given("jwt_token") {
                self.jwt_token = None;
            }
        }
        if has_token && !is_given("username") {
            self.username = None;
        }
        if (has_token || is_given("password")) && !is_given("password_file") {
            self.password_file = None;
        }
        if is_given("ca_file") && !is_given("insecure") {
            self.insecure = false;
        }
    }

    /// Registers the credentials as secrets. The run may have no target that would do so.
    pub(super) fn register_secrets(&self) {
        // Reading a pipe may block, so that waits until a target needs it.
        let files = [&self.jwt_secret_file, &self.password_file].into_iter().flatten();
        let texts = files
            .filter(|file| file.is_file())
            .filter_map(|file| decode(file.read().ok()?).ok());
        for secret in texts.chain(self.jwt_token.clone()).chain(self.password.clone()) {
            agencysh_logging::secrets::register(secret.trim());
        }
    }

    /// Returns whether an option or the chosen topology file names a CA, so that certificates are verified.
    pub(super) fn names_authority(&self, choice: Option<&TargetChoice>) -> bool {
        match choice.map(|choice| &choice.servers) {
            _ if self.ca_file.is_some() => true,
            // An unreadable topology is reported when the target is made.
            Some(Servers::Topology(file)) => !Topology::read(file).is_ok_and(|topology| topology.ca_file.is_none()),
            _ => false,
        }
    }

    /// The options of the route that come from the environment, with their values.
    pub(super) fn route_variables(&self, matches: &ArgMatches) -> Vec<(&'static str, String)> {
        let is_variable = |id: &str| matches.value_source(id) == Some(ValueSource::EnvVariable);
        let mut options = Vec::new();
        if let Some(proxy) = &self.proxy
            && is_variable("proxy")
        {
            options.push(("proxy", mask_endpoint(proxy)));
        }
        if is_variable("connect_to") {
            options.push(("connect-to", self.connect_to.join(",")));
        }
        options
    }
}

impl ServerOptions {
    /// The token, which is read if it is given as `-`.
    pub(super) fn token(&self) -> CommandResult<Option<String>> {
        if self.jwt_token.as_deref() != Some("-") {
            return Ok(self.jwt_token.clone());
        }
        let token = self.typed.token();
        token
            .map(Some)
            .map_err(|error| UsageError::option("--jwt-token", error))
    }

    /// As [`Self::connection_settings`], with the user's password.
    pub(super) fn client_settings(&self, asks_for_root: bool) -> CommandResult<HostSettings> {
        let mut connection = self.connection_settings();
        connection.jwt_token = self.token()?;
        connection.username = self.user(asks_for_root);
        connection.insecure = Some(self.insecure || self.trusts_target);

        // Nobody should have to type a password that is then rejected.
        connection.check_credentials().map_err(|error| blame_setting(&error))?;
        if self.password.is_some() && self.password_file.is_some() {
            return Err(UsageError::Conflict("--server.password", "--password-file"));
        }

        connection.password = self.obtain_password(connection.username.as_deref())?;
        Ok(HostSettings {
            connection,
            ..HostSettings::default()
        })
    }

    /// The settings for running servers, without a password or a token that has to be read first.
    fn connection_settings(&self) -> ConnectionSettings {
        ConnectionSettings {
            // A secret on the command line would be visible in the process list.
            jwt_secret: None,
            jwt_secret_file: self.jwt_secret_file.clone(),
            jwt_token: self.jwt_token.clone(),
            username: self.username.clone(),
            password: self.password.clone(),
            ca_file: self.ca_file.clone(),
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            insecure: Some(self.insecure),
            proxy: self.proxy.clone(),
            connect_to: self.connect_to.clone(),
            timeout: self.timeout,
            connect_timeout: self.connect_timeout,
            discovery: Some(!self.no_discovery),
            omits_expiry: self.defaults.omits_expiry,
        }
    }

    /// Returns the user to log in as. Like arangosh, this assumes root if there is a password but no user name.
    fn user(&self, asks_for_root: bool) -> Option<String> {
        let has_token = self.jwt_secret_file.is_some() || self.jwt_token.is_some();
        let may_ask = asks_for_root && std::io::stdin().is_terminal();
        let assumes_root = !has_token && (self.password.is_some() || may_ask);
        match &self.username {
            None if assumes_root => Some("root".to_owned()),
            given => given.clone(),
        }
    }

    /// Takes the password from --password-file or --server.password, or else asks the terminal for it.
    fn obtain_password(&self, username: Option<&str>) -> CommandResult<Option<String>> {
        match (username, &self.password_file) {
            (Some(_), Some(file)) => {
                let text = file
                    .read()
                    .and_then(|bytes| decode_document(bytes).map_err(std::io::Error::from))
                    .map_err(|error| UsageError::option("--password-file", format!("'{}': {error}", file.display())))?;
                Ok(Some(text.trim_end_matches(['\r', '\n']).to_owned()))
            }
            (None, Some(_)) if self.jwt_token.is_none() => Err(UsageError::Needs("--password-file", "--username")),
            (Some(name), None) if self.password.is_none() => Ok(self.typed.password(name)),
            _ => Ok(self.password.clone()),
        }
    }

    pub(crate) fn tls_options(&self) -> TlsOptions {
        let mut tls = self.connection_settings().tls(TlsOptions::default());
        if tls.insecure {
            tls.ca_file = None;
        }
        tls
    }

    /// The route of the run.
    pub(crate) fn route(&self) -> CommandResult<Routing> {
        if self.inherit_target.is_some() {
            return Ok(parent::target(self.inherit_target.as_deref())?.route);
        }
        let route = self.connection_settings().route();
        Ok(route.map_err(|error| blame_setting(&error))?.unwrap_or_default())
    }
}

/// Describes an error of the connection settings with the names of their options.
pub(super) fn blame_setting(error: &ConnectionSettingsError) -> UsageError {
    use ConnectionSettingsError::{ClientCert, Conflict, ConnectTo, JwtSecret, Needs, Proxy};

    let option = |setting: &str| match setting {
        "password" => "--server.password".to_owned(),
        _ => format!("--{}", setting.replace('_', "-")),
    };
    match error {
        Conflict(first, second) => {
            UsageError::Other(format!("{} cannot be used with {}", option(first), option(second)))
        }
        Needs(setting, needed) => UsageError::Other(format!("{} needs {}", option(setting), option(needed))),
        JwtSecret(_) => UsageError::option("--jwt-secret-file", with_causes(error)),
        Proxy(source) => UsageError::option("--proxy", source),
        ConnectTo(source) => UsageError::option("--connect-to", source),
        ClientCert(source) => UsageError::option("--client-cert", with_causes(source)),
        _ => UsageError::option("--ca-file", with_causes(error)),
    }
}
