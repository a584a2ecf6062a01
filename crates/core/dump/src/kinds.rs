//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_client::kinds::*;

agencysh_os::error_kinds! {
    AGENCY_BAD_ANSWER = "agency.bad_answer" => Failed,
    DUMP_FAILED = "dump.failed" => Failed,
    DUMP_MALFORMED = "dump.malformed" => Failed,
    DUMP_MISSING = "dump.missing" => Failed,
    DUMP_TIMEOUT = "dump.timeout" => Failed,
    DUMP_TOO_LARGE = "dump.too_large" => Failed,
    DUMP_UNREADABLE = "dump.unreadable" => Failed,
    PERMISSION_FILES = "permission.files" => Failed,
    REPLAY_BAD_ENTRY = "replay.bad_entry" => Failed,
    REPLAY_BAD_MEMBER = "replay.bad_member" => Failed,
    REPLAY_CONFLICT = "replay.conflict" => Failed,
    REPLAY_GAP = "replay.gap" => Failed,
    REPLAY_NO_LOG = "replay.no_log" => Failed,
    REPLAY_NO_START = "replay.no_start" => Failed,
    REPLAY_NO_TIMES = "replay.no_times" => Failed,
    REPLAY_NO_TREE = "replay.no_tree" => Failed,
    REPLAY_NOT_A_DUMP = "replay.not_a_dump" => Failed,
    REPLAY_OUT_OF_RANGE = "replay.out_of_range" => Failed,
    REPLAY_UNREADABLE = "replay.unreadable" => Failed,
}
