//! Scenarios with jobs.

mod failures;
mod invalid_jobs;
mod logs;
mod random_events;
mod server_jobs;
mod shards;
