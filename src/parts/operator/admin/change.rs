//! The steps of every change to a cluster: read once, decide, preview, ask, write the undo file, send one transaction.
//!
//! The cluster keeps running while the user reads the preview. What the decision has read therefore becomes the
//! preconditions of the transaction, and the agency rejects it if any of that has changed.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_client::{AgencyClient, ClientError, Mirror};
use agencysh_control::Stop;
use agencysh_model::repair::Decision;
use agencysh_model::words::shown;
use agencysh_model::{Advice, AdviceTarget, Change, Edit, Refusal, Scope, Snapshot, Step, advice, paths};
use agencysh_natives::{self as natives, NativeError, NativeResult, Permission};
use clap::Args;
use serde_json::json;

use super::confirmed::{ChangeSource, ConfirmedChange};
use super::progress::{self, JobEnd};
use super::{CommandContext, ExitCode};
use crate::host::kinds;

/// Number of steps, and of changed paths, that a preview lists.
const MAX_PREVIEW_LINES: usize = 30;

/// Number of spaces before the continuation of a wrapped line.
const CONTINUATION_INDENT: usize = 4;

/// How long a command waits for a leader before it looks for the reason.
const LEADER_TIMEOUT: Duration = Duration::from_secs(3);

/// The pause between two decisions on a change that waits for the supervision.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Maximum number of attempts to queue jobs while the cluster keeps changing.
pub(super) const MAX_ATTEMPTS: usize = 20;

/// The exit codes of all commands that change a cluster, for their help.
const EXIT_CODES: &str = "Exit codes:
    0  done, or only shown with --dry-run
    1  refused as unsafe, declined, or a job has failed
    2  a name is unknown, or the undo file exists
    6  the cluster has changed since it was read; nothing is written
  130  interrupted; running jobs continue, and the same command resumes";

/// The closing help section for a command that changes a cluster: examples and exit codes.
pub(crate) fn after_help(examples: &[&str]) -> String {
    format!("{}\n\n{EXIT_CODES}", crate::console::help::examples(examples))
}

/// Options that mean the same for all changes.
#[derive(Clone, Debug, Args)]
pub(crate) struct ChangeOptions {
    /// Only show what would change
    #[arg(short = 'n', long, conflicts_with = "yes")]
    pub(crate) dry_run: bool,
    /// Apply the change without asking
    #[arg(short, long)]
    pub(crate) yes: bool,
    /// Where to write the undo file, if the change can be undone; apply it with `agencysh txn FILE` [default:
    /// undo_TIME.json]
    #[arg(long, value_name = "FILE")]
    pub(crate) undo: Option<PathBuf>,
}

impl ChangeOptions {
    /// A line of the preview, such as `would remove …`. With `--yes`, the decision has been made: `will remove …`.
    pub(super) fn announce(&self, action: &str) -> String {
        let verb = if self.yes { "will" } else { "would" };
        format!("{verb} {action}")
    }
}

/// How far a change got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangeOutcome {
    /// The cluster is already in the requested state.
    Unneeded,
    /// It was a dry run.
    Shown,
    /// The user did not agree.
    Declined,
    /// The data on which the decision was based has changed since it was read.
    Outdated,
    /// The agency has applied the change. Any jobs that it creates may still be running.
    Applied,
}

impl ChangeOutcome {
    pub(crate) fn exit_code(self) -> ExitCode {
        match self {
            Self::Unneeded | Self::Shown | Self::Applied => ExitCode::OK,
            Self::Declined => ExitCode::FAILED,
            Self::Outdated => ExitCode::PRECONDITION_FAILED,
        }
    }
}

impl CommandContext<'_> {
    /// Returns the client for a change. An election is worth waiting for, but not if too few agents are left for one.
    pub(crate) fn client_with_quorum(&self) -> NativeResult<AgencyClient> {
        let client = self.client()?;
        let impatient = client.clone().with_timeout(client.timeout().min(LEADER_TIMEOUT));
        let read = impatient.get(paths::PLAN_VERSION);
        // Any other error is left for the command's own requests to report.
        let may_lack_leader = matches!(
            read,
            Err(ClientError::NoLeader { .. } | ClientError::Timeout { .. } | ClientError::Rejected { status: 503, .. })
        );
        if !may_lack_leader {
            return Ok(client);
        }

        check_quorum(&impatient)?;
        self.note("no leader responds, so the agency may have no quorum; waiting");
        Ok(client)
    }

    /// Makes a single-step change, waits for its job if it has one, and reports the result. `confirm` waits for any
    /// other effect, and returns whether the step counts as done.
    pub(crate) fn change(
        &self,
        options: &ChangeOptions,
        decide: impl Fn(&Snapshot) -> Decision,
        confirm: impl FnOnce(&AgencyClient) -> NativeResult<bool>,
    ) -> NativeResult<ExitCode> {
        let client = self.client_with_quorum()?;
        let decide_again = || self.decide_when_possible(&client, options, &decide);
        let (outcome, change) =
            ConfirmedChange::new(self, &client, options, ChangeSource::Cluster(&decide_again)).commit()?;
        let (ChangeOutcome::Applied, Some(change)) = (outcome, change) else {
            return Ok(outcome.exit_code());
        };

        if let Some(job) = change.job() {
            match progress::follow(self, &client, job)? {
                JobEnd::Finished => {}
                JobEnd::Failed(reason) => {
                    self.note(format!("job {job} has failed: {reason}"));
                    return Ok(ExitCode::FAILED);
                }
                JobEnd::NotRun => return Ok(ExitCode::FAILED),
            }
        }
        if !confirm(&client)? {
            return Ok(ExitCode::FAILED);
        }

        self.report_done(&change);
        Ok(ExitCode::OK)
    }

    /// Decides on a change. If the supervision has to take a step first, this waits for at most the timeout of an
    /// operation. A dry run only says so, and returns `None`.
    fn decide_when_possible(
        &self,
        client: &AgencyClient,
        options: &ChangeOptions,
        decide: &impl Fn(&Snapshot) -> Decision,
    ) -> NativeResult<Option<Change>> {
        let clock = client.control().environment();
        let start = clock.now();
        let mut snapshot = client.snapshot_of_tree()?;
        let mut mirror = Mirror::default();
        let mut announced = String::new();
        loop {
            let (until, action) = match Change::of(&snapshot, decide) {
                Err(Refusal::NotYet { until, action }) => (until, action),
                decided => return decided.map(Some).map_err(|refusal| self.refusal_error(&refusal)),
            };
            if options.dry_run {
                self.say_wrapped(
                    format!("would wait until {until}, and then {action}"),
                    CONTINUATION_INDENT,
                );
                self.emit(json!({ "applied": false, "actions": [action], "waits_until": until, "changes": [] }))?;
                return self.ask(options).map(|_| None);
            }

            self.run.require(Permission::AgencyWrites)?;
            if clock.since(start) >= client.timeout() {
                let message = self.text_of(advice![
                    format!("nothing is changed: timeout while waiting until {until}; raise --timeout, or see `"),
                    Advice::inspection("jobs"),
                    "`"
                ]);
                return Err(NativeError::from(Stop::Timeout).with_message(message));
            }
            if until != announced {
                self.note(format!("waiting until {until}"));
                announced = until;
            }
            client.control().sleep(POLL_INTERVAL)?;
            snapshot.tree = mirror.read(client, &Scope::whole())?;
            snapshot.now = client.cluster_time()?;
        }
    }

    /// Shows a change, asks, and sends it. It is never decided again.
    pub(crate) fn apply(
        &self,
        client: &AgencyClient,
        change: &Change,
        options: &ChangeOptions,
    ) -> NativeResult<ChangeOutcome> {
        let (outcome, _) = ConfirmedChange::new(self, client, options, ChangeSource::Decided(change)).commit()?;
        Ok(outcome)
    }

    pub(crate) fn report_done(&self, change: &Change) {
        self.say_some(change.steps().iter().map(Step::result), "done");
    }

    /// Prints the first lines of a list, and how many were left out. `rest` follows that number, as in `3 more steps`.
    pub(crate) fn say_some(&self, lines: impl ExactSizeIterator<Item = impl Into<Advice>>, rest: &str) {
        let omitted = lines.len().saturating_sub(MAX_PREVIEW_LINES);
        for line in lines.take(MAX_PREVIEW_LINES) {
            self.say_wrapped(line, CONTINUATION_INDENT);
        }
        if omitted > 0 {
            self.say(format!("… and {omitted} more {rest}; --format json lists all"));
        }
    }

    /// Prints steps, changed paths and warnings. `irreversible` is the reason why there is no undo file.
    pub(super) fn preview(&self, change: &Change, options: &ChangeOptions, irreversible: Option<&str>) {
        self.say_some(
            change.steps().iter().map(|step| options.announce(&step.action())),
            "steps",
        );
        self.say_some(
            change.edits().iter().map(|edit| options.announce(&describe(edit))),
            "paths",
        );

        // Warnings come last, next to the question.
        let warnings = change
            .steps()
            .iter()
            .flat_map(|step| &step.warnings)
            .map(|warning| advice!["warning: ", warning]);
        for line in warnings.chain(irreversible.map(|reason| advice!["this cannot be undone: ", reason])) {
            if self.is_text() {
                self.say_wrapped(line, CONTINUATION_INDENT);
            } else {
                self.note(line);
            }
        }
    }

    /// Asks for confirmation. Returns the outcome if the change stops here: in a dry run, or if the user declines.
    pub(crate) fn ask(&self, options: &ChangeOptions) -> NativeResult<Option<ChangeOutcome>> {
        if options.dry_run {
            self.note("dry run: nothing is changed");
            return Ok(Some(ChangeOutcome::Shown));
        }
        self.run.require(Permission::AgencyWrites)?;
        if options.yes {
            return Ok(None);
        }

        let target = self.advice_target();
        if target != AdviceTarget::placeholder() {
            self.note(format!("target: {}", target.server_options()));
        }
        self.note("Apply this? [y/N]");
        let answer = natives::next_line(self.run)?.unwrap_or_default();
        if matches!(&*answer.trim().to_lowercase(), "y" | "yes") {
            return Ok(None);
        }

        self.note("nothing is changed; --yes applies the change without asking");
        Ok(Some(ChangeOutcome::Declined))
    }
}

/// Fails if too few agents respond to elect a leader. Succeeds if the members of the agency cannot be determined.
fn check_quorum(client: &AgencyClient) -> NativeResult<()> {
    let Ok((members, _)) = client.probe_agents() else {
        return Ok(());
    };
    let size = members.agents.len();
    let missing = members.agents.iter().filter(|agent| agent.error.is_some()).count();
    let lacks_majority = missing > 0 && 2 * missing >= size;
    if !lacks_majority {
        return Ok(());
    }

    let message = format!("the agency has no quorum and no leader: {missing} of {size} agents do not respond");
    Err(NativeError::arango(
        kinds::AGENCY_NO_LEADER,
        agencysh_store::ErrorCode::HttpServiceUnavailable,
        message,
    ))
}

/// The change of a path as an action, such as `add PATH: VALUE`.
fn describe(edit: &Edit) -> String {
    let path = paths::short(&edit.path);
    let [before, after] = [&edit.before, &edit.after].map(|value| shown(value.as_ref()));
    match (&edit.before, &edit.after) {
        (None, _) => format!("add {path}: {after}"),
        (_, None) => format!("remove {path}: {before}"),
        _ => format!("change {path}: {before} -> {after}"),
    }
}
