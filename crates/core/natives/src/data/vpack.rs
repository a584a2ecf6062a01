//! `vpack`: values to VelocyPack, the binary JSON of ArangoDB, and back.

use agencysh_runtime::convert::from_vpack;
use agencysh_runtime::prelude::*;
use agencysh_store::vpack;

#[natives("vpack")]
pub(crate) mod natives {
    /// Encodes a value as VelocyPack.
    ///
    /// `vpack::encode(value: any) -> blob`
    ///
    /// Integers and floats keep their types; `()`, NaN and infinities become null, blobs arrays of numbers.
    /// Errors: `argument.invalid` (number 10) for functions and other values that JSON cannot represent.
    /// arangosh equivalent: `V8_TO_VPACK(value)`.
    ///
    /// ```rhai
    /// let bytes = vpack::encode([1, "a", ()]);
    /// assert::equal(vpack::decode(bytes), [1, "a", ()]);
    /// assert::equal(vpack::encode("abc").len, 4);
    /// ```
    fn encode(value: Ordered) -> Result<Blob> {
        Ok(vpack::encode_ordered(&to_json(&value.0)?))
    }

    /// Decodes a VelocyPack value.
    ///
    /// `vpack::decode(bytes: blob) -> any`
    ///
    /// `bytes` contains one value and nothing after it. Binary data becomes a blob. Other types that JSON lacks are
    /// rejected: packed decimals, tagged values, custom types, external values, min key and max key. Integers and
    /// repeated keys are as for `json::parse`; dates are milliseconds since 1970; null and non-finite floats become
    /// `()`.
    /// Errors: number 10: `vpack.truncated`, `vpack.trailing`, `vpack.no_json_form`, `vpack.wrong_length`,
    /// `vpack.wrong_count`, `vpack.wrong_name`; `vpack.too_deep` beyond 500 levels.
    /// arangosh equivalent: `VPACK_TO_V8(buffer)`.
    ///
    /// ```rhai
    /// let bytes = vpack::encode(#{ name: "orders", shards: 3 });
    /// assert::equal(vpack::decode(bytes).shards, 3);
    /// ```
    fn decode(bytes: Blob) -> Result<Dynamic> {
        let document = vpack::decode_document(&bytes)
            .map_err(|error| NativeError::arango(error.kind(), ErrorCode::BadParameter, error.to_string()))?;
        Ok(from_vpack(document, from_json))
    }
}
