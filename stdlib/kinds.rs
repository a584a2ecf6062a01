//! The kinds of errors of this crate, with their exit codes.

agencysh_runtime::error_kinds! {
    AGENCY_AGENT_DIED = "agency.agent_died" => Failed,
    CLUSTER_NO_COORDINATOR = "cluster.no_coordinator" => Failed,
    CLUSTER_NOT_ENOUGH_SERVERS = "cluster.not_enough_servers" => Failed,
    CLUSTER_UPGRADE_FAILED = "cluster.upgrade_failed" => Failed,
    JOBS_FAILED = "jobs.failed" => Failed,
    JOBS_NOT_FOUND = "jobs.not_found" => Failed,
    LOG_ALREADY_A_PARTICIPANT = "log.already_a_participant" => Failed,
    LOG_NOT_A_PARTICIPANT = "log.not_a_participant" => Failed,
    LOG_NOT_FOUND = "log.not_found" => Failed,
    LOG_TERM_OVERWRITTEN = "log.term_overwritten" => Failed,
    LOG_UNSUPPORTED = "log.unsupported" => Failed,
}
