//! The fields of an X.509 certificate (RFC 5280 §4.1) that rustls does not expose.
//!
//! rustls also refuses version 1 certificates, which `openssl x509 -req` writes before OpenSSL 3.2.

use p256::pkcs8::der::asn1::{AnyRef, BitStringRef, GeneralizedTime, ObjectIdentifier, UtcTime};
use p256::pkcs8::der::{Decode, Encode, Reader, SliceReader, Tag, Tagged};
use rustls::pki_types::{SignatureVerificationAlgorithm, UnixTime};

const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");
const SUBJECT_ALT_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.17");
const BASIC_CONSTRAINTS: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.19");
/// The basic constraints `CA:FALSE`: an empty sequence, as DER omits defaults.
const NO_AUTHORITY: &[u8] = &[0x30, 0];
/// The tag `[3]` of the extensions.
const EXTENSIONS_TAG: u8 = 0xa3;

/// A certificate of any version; its signature is not checked.
pub(super) struct Certificate<'a> {
    pub(super) not_before: UnixTime,
    pub(super) not_after: UnixTime,
    pub(super) is_self_issued: bool,
    pub(super) may_issue: bool,
    pub(super) common_name: Option<&'a [u8]>,
    pub(super) has_alternative_names: bool,
    /// `SubjectPublicKeyInfo` in DER.
    pub(super) key_info: Vec<u8>,
    key_algorithm: &'a [u8],
    key: &'a [u8],
}

impl<'a> Certificate<'a> {
    /// `None` if it is malformed.
    pub(super) fn parse(der: &'a [u8]) -> Option<Self> {
        let fields = children(*children(AnyRef::from_der(der).ok()?)?.first()?)?;
        let has_version = fields.first()?.tag().is_context_specific();
        let [
            _serial,
            _signature,
            issuer,
            validity,
            subject,
            key_info,
            ref optional @ ..,
        ] = fields[usize::from(has_version)..]
        else {
            return None;
        };
        let [not_before, not_after] = children(validity)?.try_into().ok()?;
        let [key_algorithm, key] = children(key_info)?.try_into().ok()?;

        let attributes: Option<Vec<_>> = children(subject)?.into_iter().map(children).collect();
        let extensions = match optional.iter().find(|field| field.tag().octet() == EXTENSIONS_TAG) {
            Some(field) => children(*children(*field)?.first()?)?,
            None => Vec::new(),
        };

        Some(Self {
            not_before: time(not_before)?,
            not_after: time(not_after)?,
            is_self_issued: issuer == subject,
            may_issue: value_of(&extensions, BASIC_CONSTRAINTS) != Some(NO_AUTHORITY),
            common_name: value_of(&attributes?.concat(), COMMON_NAME),
            has_alternative_names: value_of(&extensions, SUBJECT_ALT_NAME).is_some(),
            key_info: key_info.to_der().ok()?,
            key_algorithm: key_algorithm.value(),
            key: key.decode_as::<BitStringRef<'a>>().ok()?.as_bytes()?,
        })
    }

    /// Returns whether the certificate's key has signed `message`.
    pub(super) fn has_signed(
        &self,
        algorithm: &dyn SignatureVerificationAlgorithm,
        message: &[u8],
        signature: &[u8],
    ) -> bool {
        algorithm.public_key_alg_id().as_ref() == self.key_algorithm
            && algorithm.verify_signature(self.key, message, signature).is_ok()
    }
}

fn children(parent: AnyRef<'_>) -> Option<Vec<AnyRef<'_>>> {
    let mut reader = SliceReader::new(parent.value()).ok()?;
    let mut elements = Vec::new();
    while !reader.is_finished() {
        elements.push(reader.decode().ok()?);
    }
    Some(elements)
}

/// The value of the last attribute or extension with this identifier.
fn value_of<'a>(entries: &[AnyRef<'a>], identifier: ObjectIdentifier) -> Option<&'a [u8]> {
    entries.iter().rev().find_map(|entry| match children(*entry)?[..] {
        [key, .., value] if key.value() == identifier.as_bytes() => Some(value.value()),
        _ => None,
    })
}

fn time(field: AnyRef<'_>) -> Option<UnixTime> {
    Some(UnixTime::since_unix_epoch(match field.tag() {
        Tag::UtcTime => field.decode_as::<UtcTime>().ok()?.to_unix_duration(),
        _ => field.decode_as::<GeneralizedTime>().ok()?.to_unix_duration(),
    }))
}
