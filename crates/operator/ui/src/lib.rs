//! A web page that shows an agency: problems, events, servers, shards, jobs, the tree and its history.
//!
//! The page judges nothing itself: it shows the [`Overview`](agencysh_doctor::Overview) and the events of the doctor.
//!
//! * `model`: the data of the page, read from a [`Source`](agencysh_dump::source::Source)
//! * `history`: the tree over time
//! * `report`, `logs`: the overview at one moment, as a summary for the first screen and with all details
//! * `feed`: follows a running agency
//! * `freshness`: how old the data is, and whether it still counts as current
//! * `page`: assembles the page from `page/`
//! * `server`: serves the page, its data, and their changes
//! * `standalone`: the page as a file that contains its data

mod feed;
mod freshness;
mod history;
mod logs;
mod model;
mod page;
mod path;
mod report;
mod server;
mod standalone;

pub use feed::Feed;
pub use model::PageModel;
pub use server::WebServer;
pub use standalone::{STANDALONE_PAGE, standalone_page};
