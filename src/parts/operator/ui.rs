//! `ui`: a web page that shows an agency or a dump.

use std::io::IsTerminal;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use agencysh_control::{RunControl, Stop};
use agencysh_dump::source::Source;
use agencysh_natives::{self as natives, NativeResult, source_error};
use agencysh_os::atomic_file;
use agencysh_ui::{Feed, PageModel, WebServer, standalone_page};
use clap::Args;

use super::command_context::CommandContext;
use crate::cli::output::{self, option_hints};
use crate::cli::{CommandFailure, CommandResult, ExitCode, GlobalOptions, interrupt};
use crate::host::{Host, Permission};

#[derive(Debug, Args)]
pub(crate) struct UiArgs {
    /// Dump to show instead of a running agency; with two dumps, the changes from the first to the second
    #[arg(num_args = 0..=2, value_name = "DUMP")]
    dumps: Vec<PathBuf>,
    /// Write the page with the data of the dump into one file instead of serving it
    #[arg(long, value_name = "FILE", requires = "dumps", conflicts_with = "listen")]
    html: Option<PathBuf>,
    /// Address and port of the page; if other machines can connect, the printed URL contains a token
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// Do not open the page in the browser
    #[arg(long)]
    no_open: bool,
}

pub(crate) fn run(options: &GlobalOptions, args: &UiArgs) -> CommandResult {
    if let Some(file) = &args.html {
        options.check_output_path(file)?;
    }

    let host = if args.dumps.is_empty() {
        options.command_host("ui")?
    } else {
        options.offline_host()?
    };
    options.exclude_dumps(&host);
    let shown = show(options, args, &host);
    Ok(shown.unwrap_or_else(|(problem, code)| options.fail(&problem, code)))
}

/// Reads the agency or the dumps, and then either writes the page to a file or serves it until the run is stopped.
fn show(options: &GlobalOptions, args: &UiArgs, host: &Host) -> Result<ExitCode, CommandFailure> {
    // Reading is a run of the host, but serving goes on after that run. Ctrl-C has to stop both.
    let control = host.independent_control();
    control.set_run_timeout(options.deadline);
    let handle = host.interrupt_handle();
    let interrupted = control.clone();
    interrupt::on_first_ctrl_c(move || {
        interrupted.interrupt();
        handle.interrupt();
    });

    let opened = host.run_native(|run| {
        let context = CommandContext {
            run,
            format: options.format,
        };
        let (source, model) = read(&context, &args.dumps, &control)?;
        let code = context.report_gaps(model.gaps(), ExitCode::OK);
        let may_start_browser = run.require(Permission::Processes).is_ok();
        Ok((source, model, code, may_start_browser))
    });
    let (source, model, code, may_start_browser) = opened.map_err(|error| {
        (
            option_hints::append(error.kind(), error.message()),
            ExitCode::of_error(&error),
        )
    })?;

    if let Some(target) = &args.html {
        let written = standalone_page(&model).and_then(|page| atomic_file::write_output(target, page));
        written.map_err(|error| (format!("'{}': {error}", target.display()), ExitCode::FAILED))?;
        output::write(&format!("{}\n", target.display()));
        return Ok(code);
    }

    let feed = Arc::new(Feed::new(model));
    let server = TcpListener::bind(args.listen)
        .and_then(|listener| WebServer::start(listener, Arc::clone(&feed)))
        .map_err(|error| (format!("--listen {}: {error}", args.listen), ExitCode::FAILED))?;
    output::write(&format!("{}\n", server.url()));
    if may_start_browser && !args.no_open {
        open_browser(&server.url());
    }

    // The server works in the background. Ctrl-C is the normal way to end it, and so is no failure.
    let stop = if source.is_live() {
        Some(feed.follow(&source, &control))
    } else {
        control.sleep(Duration::MAX).err()
    };
    Ok(if stop == Some(Stop::Interrupted) {
        code
    } else {
        ExitCode::DEADLINE
    })
}

/// Reads the running agency, or the last dump. With two dumps, the history starts where the first one ends.
fn read(context: &CommandContext<'_>, dumps: &[PathBuf], control: &RunControl) -> NativeResult<(Source, PageModel)> {
    let Some((last, earlier)) = dumps.split_last() else {
        // The page outlives the run that has opened it.
        let client = context.client()?.with_control(control.clone());
        let name = client.endpoints().join(", ");
        let source = Source::Live(client);
        let model = PageModel::read(name, &source).map_err(source_error)?;
        return Ok((source, model));
    };

    let (source, mut model) = read_dump(context, last)?;
    if let [before] = earlier {
        model = model.since(&read_dump(context, before)?.1);
    }
    Ok((source, model))
}

fn read_dump(context: &CommandContext<'_>, path: &Path) -> NativeResult<(Source, PageModel)> {
    let source = natives::open_source(context.run, Some(&path.to_string_lossy()), None)?;
    let name = path
        .file_name()
        .unwrap_or(path.as_os_str())
        .to_string_lossy()
        .into_owned();
    let model = PageModel::read(name, &source).map_err(source_error)?;
    Ok((source, model))
}

/// Opens the page if the user works on this machine and has a browser.
fn open_browser(url: &str) {
    let has_display = ["DISPLAY", "WAYLAND_DISPLAY"]
        .iter()
        .any(|name| std::env::var_os(name).is_some());
    let has_desktop = has_display || cfg!(target_os = "macos");
    if !std::io::stdout().is_terminal() || !has_desktop {
        return;
    }

    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    // If no browser opens, the user still has the printed address.
    let _ = Command::new(program)
        .arg(url)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
}
