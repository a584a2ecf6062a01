//! The [`ConnectionSettings`] that a script gives, within the permissions of its run.

use agencysh_client::{
    ClientOptions, ConnectionSettings, ConnectionSettingsError, CredentialFile, JwtSecret, ServerAccess,
};
use agencysh_runtime::FinalSymlink;
use agencysh_runtime::prelude::*;

use agencysh_runtime::run_target::TargetAccess;

use crate::kinds;

/// The settings that only a client of an agency has. A function for single requests may give these names another
/// meaning.
const AGENCY_SETTINGS: &[&str] = &["proxy", "connect_to", "timeout", "connect_timeout", "discovery"];

/// Converts an error of the settings for a script.
pub fn settings_error(error: impl Into<ConnectionSettingsError>) -> NativeError {
    let error = error.into();
    NativeError::arango(error.kind(), ErrorCode::BadParameter, with_causes(&error))
}

/// Reads the settings among the options of a call that creates a client of an agency.
pub(crate) fn of_agency(run: &Run, options: &CallOptions) -> Result<ConnectionSettings> {
    permitted(run, read(options, &[])?)
}

/// Reads the credentials and trust settings among the options of `http::request` and `arango::reconnect`. As in the
/// functions of arangosh that these replace, a token takes precedence over a secret, and both over a user.
pub(crate) fn of_requests(run: &Run, options: &CallOptions) -> Result<ConnectionSettings> {
    let mut settings = read(options, AGENCY_SETTINGS)?;
    if settings.jwt_token.is_some() {
        settings.jwt_secret = None;
    }
    if settings.jwt_token.is_some() || settings.jwt_secret.is_some() {
        settings.jwt_secret_file = None;
    }
    if settings.jwt_token.is_some() || settings.jwt_secret.is_some() || settings.jwt_secret_file.is_some() {
        settings.username = None;
        settings.password = None;
    }
    permitted(run, settings)
}

/// Reads the settings among options that declare all but those in `except`.
fn read(options: &CallOptions, except: &[&str]) -> Result<ConnectionSettings> {
    let mut members = serde_json::Map::new();
    for name in ConnectionSettings::NAMES {
        if !except.contains(&name)
            && let Some(value) = options.value(name)?
        {
            members.insert(name.to_owned(), to_member(value)?);
        }
    }
    ConnectionSettings::take_from(&mut members).map_err(settings_error)
}

/// Converts the value of a setting. JSON has no infinity, and null would stand for a setting that is not given.
pub(crate) fn to_member(value: &Dynamic) -> Result<serde_json::Value> {
    ensure!(
        value.as_float().ok().is_none_or(f64::is_finite),
        "a setting must be a finite number, not {value}"
    );
    to_json(value)
}

/// Checks that the run may use the files and the route of `settings`, and returns them with the paths to use.
///
/// # Errors
/// `permission.files`, `permission.network`. Also fails if a file of certificates is no regular file.
pub fn permitted(run: &Run, mut settings: ConnectionSettings) -> Result<ConnectionSettings> {
    // The allowed hosts are compared with the address in a URL, and a route could lead anywhere from there.
    if settings.route().map_err(settings_error)?.is_some() && run.hosts()?.is_some() {
        return Err(NativeError::denied(Permission::Network, Some("proxy and connect_to")));
    }

    if let Some(file) = &mut settings.jwt_secret_file {
        // The file in a directory may be a link, so it needs a check of its own.
        let key_file = JwtSecret::key_file(&run.permitted_path(file, FinalSymlink::Follow)?).map_err(settings_error)?;
        *file = run.permitted_path(&key_file, FinalSymlink::Follow)?.into();
    }

    permit_pem_file(run, &mut settings.ca_file, "ca_file", kinds::HTTP_CA_FILE)?;
    permit_pem_file(run, &mut settings.client_cert, "client_cert", kinds::HTTP_CLIENT_CERT)?;
    permit_pem_file(run, &mut settings.client_key, "client_key", kinds::HTTP_CLIENT_CERT)?;
    settings.omits_expiry = run.is_arangosh;
    Ok(settings)
}

/// Accepts only regular files: reading a pipe could block forever.
fn permit_pem_file(run: &Run, file: &mut Option<CredentialFile>, name: &str, error_kind: &'static str) -> Result<()> {
    let Some(file) = file else { return Ok(()) };

    let path = run.permitted_path(file, FinalSymlink::Follow)?;
    if path.exists() && !path.is_file() {
        let given = file.display().to_string();
        let message = format!("cannot use '{given}' as {name}: not a regular file");
        return Err(NativeError::arango(error_kind, ErrorCode::BadParameter, message).with_context("path", given));
    }
    *file = path.into();
    Ok(())
}

/// Returns the options for a client of the servers at `urls`: the [`permitted`] `settings` on top of `defaults`. If all
/// of those servers belong to the run's target, its credentials and trust settings are defaults too.
///
/// # Errors
/// The settings are invalid.
pub fn client_options(
    run: &Run,
    urls: &[String],
    settings: &ConnectionSettings,
    defaults: ClientOptions,
) -> Result<ClientOptions> {
    let access = match settings.route().map_err(settings_error)? {
        None => TargetAccess::for_urls(run, urls)?.access_to(urls),
        // On another route, an address of the target may lead to any other server.
        Some(route) => {
            if let Some(proxy) = route.proxy() {
                proxy.register_secret();
            }
            ServerAccess::default()
        }
    };

    let defaults = ClientOptions {
        access: access.or(defaults.access),
        ..defaults
    };
    settings.client_options(defaults).map_err(settings_error)
}
