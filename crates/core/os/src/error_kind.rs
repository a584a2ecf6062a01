//! The tables in which crates declare the kinds of their errors.

/// A kind of error, such as `fs.not_found`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ErrorKind {
    /// What scripts see as `error.kind`.
    pub name: &'static str,
    /// The exit code of a command that fails with it.
    pub exit_code: ErrorExit,
}

/// The exit codes for errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum ErrorExit {
    /// Any error without a code of its own.
    Failed = 1,
    /// The command line is invalid, and nothing has run.
    Usage = 2,
    /// There is no connection, or no leader.
    Unreachable = 3,
    /// Authentication or TLS has failed.
    Unauthorized = 4,
    /// The deadline has passed.
    Deadline = 124,
    /// The user has pressed Ctrl-C.
    Interrupted = 130,
}

/// Declares the kinds of errors of a crate: a constant with the name of each, and `TABLE` with all of them.
///
/// ```
/// agencysh_os::error_kinds! {
///     SHOP_CLOSED = "shop.closed" => Unreachable,
/// }
/// assert_eq!(TABLE[0].name, SHOP_CLOSED);
/// ```
#[macro_export]
macro_rules! error_kinds {
    ($($constant:ident = $name:literal => $exit_code:ident,)+) => {
        $(
            #[doc = concat!("`", $name, "`")]
            pub const $constant: &str = $name;
        )+

        /// The kinds that this crate declares.
        pub const TABLE: &[$crate::ErrorKind] = &[
            $($crate::ErrorKind { name: $constant, exit_code: $crate::ErrorExit::$exit_code }),+
        ];
    };
}
