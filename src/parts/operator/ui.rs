//! `ui`: a web page that shows an agency or a dump.

use std::io::IsTerminal;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use agencysh_control::{RunControl, Stop};
use agencysh_dump::source::Source;
use agencysh_model::AdviceTarget;
use agencysh_model::words::path_word;
use agencysh_natives::{self as natives, NativeResult, source_error};
use agencysh_ui::{Feed, PageModel, STANDALONE_PAGE, WebServer, standalone_page};
use clap::Args;

use super::command_context::CommandContext;
use crate::console::output::{self, option_hints};
use crate::console::{CommandFailure, CommandResult, ExitCode, GlobalOptions, UsageError, interrupt};
use crate::host::{Host, Permission};

#[derive(Debug, Args)]
pub(crate) struct UiArgs {
    /// Dump to show instead of a running agency; with two dumps, the changes from the first to the second
    #[arg(num_args = 0..=2, value_name = "DUMP")]
    dumps: Vec<PathBuf>,
    /// Write the page with the data of the dump into one file instead of serving it; `-` for stdout. Only an earlier
    /// report is replaced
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
    if let Some(file) = args.html.as_deref().filter(|file| !is_stdout(file)) {
        options.check_output_path(file)?;
        STANDALONE_PAGE
            .check(file)
            .map_err(|error| UsageError::option("--html", format!("'{}': {error}", file.display())))?;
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
        let context = CommandContext::new(run, options.format);
        let (source, model) = read(&context, args, &control)?;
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
        let written = write_report(&model, target);
        written.map_err(|error| (format!("'{}': {error}", target.display()), ExitCode::FAILED))?;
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
    let stop = match source {
        Source::Live(client) => Some(feed.follow(client)),
        Source::Dump(_) => control.sleep(Duration::MAX).err(),
    };
    Ok(if stop == Some(Stop::Interrupted) {
        code
    } else {
        ExitCode::DEADLINE
    })
}

fn is_stdout(path: &Path) -> bool {
    path == Path::new("-")
}

/// Writes the page to stdout, or to a file, whose path it then prints.
fn write_report(model: &PageModel, target: &Path) -> std::io::Result<()> {
    let page = standalone_page(model)?;
    if is_stdout(target) {
        output::write(&page);
        return Ok(());
    }

    STANDALONE_PAGE.write(target, page)?;
    output::write(&format!("{}\n", target.display()));
    Ok(())
}

/// Reads the running agency, or the last dump. With two dumps, the history starts where the first one ends.
fn read(context: &CommandContext<'_>, args: &UiArgs, control: &RunControl) -> NativeResult<(Source, PageModel)> {
    let Some((last, earlier)) = args.dumps.split_last() else {
        // The page outlives the run that has opened it.
        let client = context.client()?.with_control(control.clone());
        let name = client.endpoints().join(", ");
        let source = Source::Live(client);
        let model = PageModel::read(name, &source, context.advice_target()).map_err(source_error)?;
        return Ok((source, model));
    };

    let (source, mut model) = read_dump(context, last, args)?;
    if let [before] = earlier {
        model = model.since(&read_dump(context, before, args)?.1);
    }
    Ok((source, model))
}

fn read_dump(context: &CommandContext<'_>, path: &Path, args: &UiArgs) -> NativeResult<(Source, PageModel)> {
    let mut source = natives::open_source(context.run, Some(&path.to_string_lossy()), None)?;
    // A report is passed on, and its data is compressed, so nobody would notice a secret in it.
    if args.html.is_some() {
        source = source.masked().map_err(source_error)?;
    }

    let name = path
        .file_name()
        .unwrap_or(path.as_os_str())
        .to_string_lossy()
        .into_owned();
    // The page may be passed on with the dump, so it has no directories of this machine.
    let target = AdviceTarget::of_dump(&path_word(Path::new(&name)), None);
    let model = PageModel::read(name, &source, target).map_err(source_error)?;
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
