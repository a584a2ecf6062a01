//! Health, maintenance and expiry of servers.
//!
//! * `monitor`: checks the health of all servers, and removes those without a heartbeat for a long time
//! * `health_record`: health status and `Supervision/Health/<id>`
//! * `maintenance`: maintenance mode of the cluster and of DB-servers

mod health_record;
mod maintenance;
mod monitor;

pub(super) use maintenance::{ClusterMaintenance, copy_maintenance_to_current};
pub(super) use monitor::HealthMonitor;
