//! `ui`: a web page that shows an agency or a dump.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use agencysh_ui::{Feed, HealthReport, Model, ModelError, Server, follow, standalone_page};
use clap::Args;
use serde_json::json;
use tempfile::NamedTempFile;

use super::{CommandResult, ExitCode, Failure, GlobalOptions, interrupt, output};
use crate::deadline::{Deadline, Stop};
use crate::host::Host;
use crate::natives::{self, with_causes};

/// Minimum time between two diagnoses of a running agency.
const DIAGNOSIS_INTERVAL: Duration = Duration::from_secs(2);

/// Diagnoses take at most this part of the time.
const MAX_DIAGNOSIS_SHARE: u32 = 4;

#[derive(Debug, Args)]
pub(super) struct UiArgs {
    /// Dump to show instead of a running agency; with two dumps, the changes from the first to the second
    #[arg(num_args = 0..=2, value_name = "DUMP")]
    dumps: Vec<PathBuf>,
    /// Write the page with the data of the dump into one file instead of serving it
    #[arg(long, value_name = "FILE", requires = "dumps")]
    html: Option<PathBuf>,
    /// Address and port of the page; if other machines can connect, the printed URL contains a token
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// Do not open the page in the browser
    #[arg(long)]
    no_open: bool,
}

pub(super) fn run(options: &GlobalOptions, args: &UiArgs) -> CommandResult {
    let host = match args.dumps.is_empty() {
        true => options.command_host("ui")?,
        false => options.offline_host()?,
    };
    let shown = show(options, args, &host);
    Ok(shown.unwrap_or_else(|(problem, code)| options.fail(&problem, code)))
}

fn show(options: &GlobalOptions, args: &UiArgs, host: &Host) -> Result<ExitCode, Failure> {
    let deadline = Deadline::after(options.deadline);
    let (handle, interrupted) = (host.interrupt_handle(), deadline.clone());
    interrupt::on_first_ctrl_c(move || {
        interrupted.interrupt();
        handle.interrupt();
    });
    let dumps: io::Result<Vec<_>> = args.dumps.iter().map(|path| seekable(path)).collect();
    let dumps =
        dumps.map_err(|error| (format!("cannot read the dump: {error}"), ExitCode::USAGE))?;
    let file = dumps.last().map(|(path, _)| path.as_path());
    let failure = |error: ModelError| (with_causes(&error), exit_code(&error));
    let (model, client) = match file {
        Some(file) => (Model::read_dump(file), None),
        None => {
            let client =
                host.agency().map_err(|error| (error.message(), ExitCode::of_error(&error)))?;
            let client = client.with_deadline(deadline.clone());
            (Model::of_agency(&client), Some(client))
        }
    };
    let mut model = model.map_err(failure)?;
    if let [(before, _), _] = &dumps[..] {
        model = model.since(&Model::read_dump(before).map_err(failure)?);
    }
    if let Some(target) = &args.html {
        model.health.update(diagnose(host, file));
        let written = standalone_page(&model).and_then(|page| std::fs::write(target, page));
        written.map_err(|error| (format!("'{}': {error}", target.display()), ExitCode::FAILED))?;
        output::write(&format!("{}\n", target.display()));
        return Ok(ExitCode::OK);
    }
    let feed = Arc::new(Feed::new(model));
    let server = TcpListener::bind(args.listen)
        .and_then(|listener| Server::start(listener, Arc::clone(&feed)))
        .map_err(|error| (format!("--listen {}: {error}", args.listen), ExitCode::FAILED))?;
    output::write(&format!("{}\n", server.url()));
    if !args.no_open {
        open_browser(&server.url());
    }
    let stop = std::thread::scope(|scope| {
        if let Some(client) = &client {
            let feed = &feed;
            scope.spawn(move || follow(client, feed));
        }
        loop {
            let start = Instant::now();
            let found = diagnose(host, file);
            feed.update_health(|health| health.update(found));
            let pause = match client {
                Some(_) => DIAGNOSIS_INTERVAL.max(start.elapsed() * MAX_DIAGNOSIS_SHARE),
                // a dump does not change
                None => Duration::MAX,
            };
            if let Err(stop) = deadline.sleep(pause) {
                break stop;
            }
        }
    });
    Ok(if stop == Stop::Interrupted { ExitCode::OK } else { ExitCode::DEADLINE })
}

fn exit_code(error: &ModelError) -> ExitCode {
    match error {
        ModelError::Client(error) if matches!(error.status(), Some(401 | 403)) => {
            ExitCode::UNAUTHORIZED
        }
        ModelError::Client(_) => ExitCode::UNREACHABLE,
        _ => ExitCode::USAGE,
    }
}

/// Path of a dump that can be read several times: standard input and other pipes are copied to a temporary file.
fn seekable(path: &Path) -> io::Result<(PathBuf, Option<NamedTempFile>)> {
    let is_stdin = path == Path::new("-");
    if !is_stdin && (path.is_file() || path.is_dir() || !path.exists()) {
        return Ok((path.to_owned(), None));
    }
    let mut copy = NamedTempFile::with_prefix("piped-dump-")?;
    match is_stdin {
        true => io::copy(&mut io::stdin().lock(), &mut copy)?,
        false => io::copy(&mut File::open(path)?, &mut copy)?,
    };
    Ok((copy.path().to_owned(), Some(copy)))
}

/// Runs the checks of `doctor`.
fn diagnose(host: &Host, dump: Option<&Path>) -> HealthReport {
    let snapshot = host.run_native(|run| match dump {
        Some(path) => {
            natives::snapshot_of_dump(run, &natives::open_dump(run, &path.to_string_lossy())?)
        }
        None => Ok(natives::agency::current_client(run)?.snapshot(&[])?),
    });
    let snapshot = match snapshot {
        Ok(snapshot) => snapshot,
        Err(error) => {
            return HealthReport {
                findings_error: Some(error.message()),
                ..HealthReport::default()
            };
        }
    };

    let since_epoch = snapshot.now.and_then(|now| now.duration_since(SystemTime::UNIX_EPOCH).ok());
    HealthReport {
        time: since_epoch.and_then(|time| i64::try_from(time.as_millis()).ok()),
        agency: (!snapshot.agents.agents.is_empty()).then(|| json!(snapshot.agents)),
        findings: Some(json!(agencysh_doctor::diagnose(&snapshot, &[]))),
        ..HealthReport::default()
    }
}

/// Opens the page if the user works on this machine and has a browser.
fn open_browser(url: &str) {
    let has_display =
        ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some());
    if !std::io::stdout().is_terminal() || !(has_display || cfg!(target_os = "macos")) {
        return;
    }
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    let mut command = Command::new(program);
    command.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // without a browser, the printed address remains
    let _ = command.spawn();
}
