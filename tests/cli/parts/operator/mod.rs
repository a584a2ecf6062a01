//! The commands that inspect and change a cluster.

mod advice;
mod dump;
mod events;
mod foreign_data;
mod inspect;
mod maintenance;
mod observation;
mod recordings;
mod replay;
mod running;
mod ui;
