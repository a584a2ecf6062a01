//! The kinds of errors of this crate, with their exit codes.

agencysh_os::error_kinds! {
    LIMIT_ADDRESS_SPACE = "limit.address_space" => Failed,
    VPACK_DUPLICATE_NAME = "vpack.duplicate_name" => Failed,
    VPACK_NO_JSON_FORM = "vpack.no_json_form" => Failed,
    VPACK_TOO_DEEP = "vpack.too_deep" => Failed,
    VPACK_TOO_MANY_VALUES = "vpack.too_many_values" => Failed,
    VPACK_TRAILING = "vpack.trailing" => Failed,
    VPACK_TRUNCATED = "vpack.truncated" => Failed,
    VPACK_WRONG_COUNT = "vpack.wrong_count" => Failed,
    VPACK_WRONG_LENGTH = "vpack.wrong_length" => Failed,
    VPACK_WRONG_NAME = "vpack.wrong_name" => Failed,
}
