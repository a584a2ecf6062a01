//! Tests of the supervision of groups.
//!
//! * `cluster`: an agency with simulated logs and DB-servers
//! * `sample`: a converged group, and decisions after edits
//! * `rows`, `log_rows`: the rows of the decision table
//! * `races`: writes of other clients during a round
//! * `invalid_entries`: unreadable entries
//! * `scenarios`: several rounds

mod cluster;
mod invalid_entries;
mod log_rows;
mod races;
mod rows;
mod sample;
mod scenarios;
