//! Certificates for clusters with TLS: a new authority, and one certificate for all servers of this machine.

use std::path::Path;

use agencysh_os::atomic_file;
use agencysh_os::output_file::OutputKind;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
};
use time::{Duration, OffsetDateTime};

use super::{Result, file_error};

/// Subject alternative names.
const SERVER_NAMES: [&str; 3] = ["127.0.0.1", "localhost", "::1"];

/// Certificate of the authority, for clients.
pub(super) const CA_FILE: &str = "ca.pem";
/// Certificate and private key of the servers.
pub(super) const KEY_FILE: &str = "server.pem";

const AUTHORITY_NAME: &str = "agencysh test authority";

/// Both files begin with a certificate that our authority has issued. The user's own may have the same names.
const GENERATED: OutputKind = OutputKind {
    noun: "a certificate that agencysh has generated",
    matches: |text| {
        let first_block = text.lines().skip(1).take_while(|line| !line.starts_with("-----"));
        let certificate = BASE64_STANDARD.decode(first_block.collect::<String>());
        certificate.is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(AUTHORITY_NAME))
    },
};

/// Creates both files in `folder`. The authority's private key is not persisted, so that it can sign no other
/// certificate.
pub(super) fn create(folder: &Path) -> Result<()> {
    let ca_file = folder.join(CA_FILE);
    let key_file = folder.join(KEY_FILE);
    for file in [&ca_file, &key_file] {
        GENERATED.check(file).map_err(file_error(file))?;
    }

    let mut authority = valid_for_a_year(CertificateParams::default(), AUTHORITY_NAME);
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let authority_key = KeyPair::generate()?;
    let authority_pem = authority.self_signed(&authority_key)?.pem();
    let issuer = Issuer::new(authority, authority_key);

    let names = SERVER_NAMES.map(str::to_owned);
    let mut server = valid_for_a_year(CertificateParams::new(names)?, "agencysh test cluster");
    server.use_authority_key_identifier_extension = true;
    server.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    server.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let server_key = KeyPair::generate()?;
    let server_pem = server.signed_by(&server_key, &issuer)?.pem() + server_key.serialize_pem().as_str();

    atomic_file::write(&ca_file, authority_pem.as_bytes(), 0o644).map_err(file_error(&ca_file))?;
    atomic_file::write(&key_file, server_pem.as_bytes(), 0o600).map_err(file_error(&key_file))
}

/// The certificate is valid from yesterday, because clocks may differ.
fn valid_for_a_year(mut params: CertificateParams, name: &str) -> CertificateParams {
    let now = OffsetDateTime::now_utc();
    params.not_before = now - Duration::days(1);
    params.not_after = now + Duration::days(365);
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn the_private_key_is_for_the_owner_alone() {
        let folder = tempfile::tempdir().unwrap();
        create(folder.path()).unwrap();
        let mode = std::fs::metadata(folder.path().join(KEY_FILE))
            .unwrap()
            .permissions()
            .mode();
        assert_eq!(mode & 0o777, 0o600);
        let authority = std::fs::read_to_string(folder.path().join(CA_FILE)).unwrap();
        assert!(
            authority.contains("CERTIFICATE") && !authority.contains("KEY"),
            "{authority}"
        );
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 2);
    }
}
