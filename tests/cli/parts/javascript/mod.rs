//! JavaScript files: running, testing and porting them.

#[cfg(target_os = "linux")]
mod cache;
mod file_kinds;
mod files;
mod half_ported;
mod limits;
mod loading;
mod manager;
mod natives;
mod own_manager;
mod port;
mod port_cases;
mod suites;
mod unit_tests;
