//! `run --watch`.

use std::path::Path;

use agencysh_cluster::Cluster;
use agencysh_runtime::script::file_kind::follow_forwarder;
use agencysh_runtime::script::paths::{absolute_file, shortest_path};

use crate::console::args::options;
use crate::console::run::{after_run, read_file, reject_test_file, report_result, run_file};
use crate::console::watch::FileWatch;
use crate::console::{CommandResult, ExitCode, GlobalOptions, UsageError, interrupt};
use crate::host::kinds;
use crate::host::target_choice::Servers;
use crate::host::{Script, ScriptKind, Target};
use crate::parts::CATALOGUE;
use crate::parts::javascript::script_path;
use crate::parts::testing::commands::script_hosts::file_builder;
use crate::parts::testing::project::ProjectSettings;

/// Runs a script file, and runs it again whenever it or one of its modules changes, until Ctrl-C. Servers that it has
/// started are reused as long as all of them are running.
pub(crate) fn watch_file(options: &GlobalOptions, file: &Path, arguments: &[String]) -> CommandResult {
    if file == Path::new("-") {
        return Err(UsageError::option("--watch", "needs a file, not stdin"));
    }
    let Ok(metadata) = std::fs::metadata(file) else {
        // `run_file` reports a missing script, and suggests similar commands.
        return run_file(options, file, arguments);
    };
    if !metadata.is_file() {
        let problem = format!("'{}' is not a regular file", file.display());
        return Err(UsageError::option("--watch", problem));
    }

    run_on_changes(options, file, arguments)
}

/// The loop of `--watch`. Each run gets a new host, so only the cluster carries over from one run to the next.
fn run_on_changes(options: &GlobalOptions, file: &Path, arguments: &[String]) -> CommandResult {
    let scripts = [file.to_owned()];
    let watch = FileWatch::new(&scripts);
    let starts_servers = matches!(options.connection.choice()?.servers, Servers::Started(_));

    // The topology file may name another cluster later.
    let running = if starts_servers {
        None
    } else {
        Some(options.connection.target()?.opened())
    };

    let mut cluster: Option<Cluster> = None;
    loop {
        watch.add_project_files(
            file,
            ProjectSettings::possible_files_of_script(file, &options.offline_builder()?),
        );
        // A forwarder depends on its port, also while that is missing.
        if !follow_forwarder(CATALOGUE.language(), file).is_ok_and(|(script, _)| script == file) {
            watch.add_import(file, &shortest_path(&absolute_file(&script_path(file))));
        }
        let imports = watch.clone();
        let mut builder =
            file_builder(options, file)?.on_import(move |importer, file| imports.add_import(importer, file));
        if let Some(cluster) = cluster {
            builder = builder.target(Target::Shared(cluster));
        } else if let Some(target) = running.clone() {
            builder = builder.target(target);
        }

        let host = options::build(builder)?;
        interrupt::on_ctrl_c(host.interrupt_handle());
        if interrupt::is_pressed() {
            return Ok(ExitCode::INTERRUPTED);
        }

        let script = read_file(&host, file).map(|text| Script::of_kind(ScriptKind::File, file, &text));
        let result = script.and_then(|script| host.run(script.arguments(arguments)));
        if let Err(error) = &result
            && error.kind() == kinds::RUN_TEST_FILE
        {
            return Ok(reject_test_file(options, file, error));
        }
        let result = after_run(options, &host, result);
        // A failure does not end the watch, so the exit code is not needed.
        report_result(options, &result, |_| ExitCode::OK);

        // This handle keeps reusable servers running. All others that the run has started end with the host.
        cluster = match host.cluster().map(Cluster::from) {
            Ok(used) if starts_servers && used.prepare_reuse() => Some(used),
            _ => None,
        };
        drop(host);
        if watch.wait(|| scripts.to_vec()).is_none() {
            return Ok(ExitCode::INTERRUPTED);
        }
    }
}
