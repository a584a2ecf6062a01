//! Commits a change that a person confirms, with its undo file.
//!
//! What was confirmed must be what is sent. So a change whose basis is outdated is not decided again, and the command
//! fails. Only after another client has queued a job is there a new decision, which is shown and confirmed in turn.

use std::path::PathBuf;
use std::time::SystemTime;

use agencysh_client::{AgencyClient, ChangeDecider, ClientError, CommitFailure};
use agencysh_model::words::path_word;
use agencysh_model::{Advice, Change, Step, Transaction, advice, paths};
use agencysh_natives::{NativeError, NativeResult};
use agencysh_os::atomic_file;
use serde_json::json;

use super::change::{ChangeOptions, ChangeOutcome, MAX_ATTEMPTS};
use super::{CommandContext, usage_error};
use crate::host::kinds;

/// Where a change comes from.
pub(super) enum ChangeSource<'a> {
    /// The command has decided once and for all.
    Decided(&'a Change),
    /// This reads the cluster, and decides. It returns `None` if a dry run has already shown what would happen.
    Cluster(&'a dyn Fn() -> NativeResult<Option<Change>>),
}

/// A change on its way from the decision to the agency.
pub(super) struct ConfirmedChange<'a> {
    context: &'a CommandContext<'a>,
    client: &'a AgencyClient,
    options: &'a ChangeOptions,
    source: ChangeSource<'a>,
    /// How often the current decision has been sent in vain.
    attempts: usize,
    /// The undo file of the current decision, once it has been written.
    undo_file: Option<PathBuf>,
    /// How it has ended without a write.
    outcome: ChangeOutcome,
    /// A change that a job of an earlier command is already making.
    under_way: Option<Change>,
}

impl<'a> ConfirmedChange<'a> {
    pub(super) fn new(
        context: &'a CommandContext<'a>,
        client: &'a AgencyClient,
        options: &'a ChangeOptions,
        source: ChangeSource<'a>,
    ) -> Self {
        Self {
            context,
            client,
            options,
            source,
            attempts: 0,
            undo_file: None,
            outcome: ChangeOutcome::Shown,
            under_way: None,
        }
    }

    /// Shows the change, asks, and sends it. Returns how far it got, and the change if that counts as applied.
    pub(super) fn commit(mut self) -> NativeResult<(ChangeOutcome, Option<Change>)> {
        let Some(change) = self.client.commit(&mut self)? else {
            return Ok((self.outcome, self.under_way));
        };
        self.advise_undo();
        self.emit(&change, true)?;
        Ok((ChangeOutcome::Applied, Some(change)))
    }

    /// Shows a change, asks, and writes the undo file. Returns the outcome if the change stops here.
    fn prepare(&mut self, change: &Change) -> NativeResult<Option<ChangeOutcome>> {
        let Self { context, options, .. } = *self;
        if change.transaction().is_none() {
            return self.report_unneeded(change).map(Some);
        }

        // Nothing can be written through a coordinator. This request detects one before the user is asked.
        if !options.dry_run {
            self.client.config(None)?;
        }

        let undo = change.undo();
        let undo_path = if undo.is_ok() {
            Some(new_undo_path(options)?)
        } else {
            None
        };
        context.preview(change, options, undo.as_ref().err().copied());
        if let Some(outcome) = context.ask(options)? {
            self.emit(change, false)?;
            return Ok(Some(outcome));
        }

        // The file is written first, so that it exists whatever happens to this process.
        if let (Ok(transaction), Some(path)) = (&undo, undo_path) {
            self.undo_file = Some(create_undo_file(path, transaction)?);
        }
        Ok(None)
    }

    /// Reports a change that has nothing to write. A job may be making it already, for example after an interrupted
    /// command. Except in a dry run, the change then counts as applied, so that the job is followed as if it were new.
    fn report_unneeded(&mut self, change: &Change) -> NativeResult<ChangeOutcome> {
        let context = self.context;
        let (ChangeSource::Cluster(_), Some(job)) = (&self.source, change.job()) else {
            context.say("nothing to change");
            context.emit(json!({ "applied": false, "actions": [], "changes": [] }))?;
            return Ok(ChangeOutcome::Unneeded);
        };

        context.say(format!("job {job} is already doing this"));
        context.emit(json!({ "applied": false, "actions": [], "jobs": [job], "changes": [] }))?;
        if self.options.dry_run {
            return Ok(ChangeOutcome::Shown);
        }
        self.under_way = Some(change.clone());
        Ok(ChangeOutcome::Applied)
    }

    /// Prints the result for a program.
    fn emit(&self, change: &Change, is_applied: bool) -> NativeResult<()> {
        // Building the transactions of a large change takes time.
        if self.context.is_text() {
            return Ok(());
        }

        let steps = change.steps();
        self.context.emit(json!({
            "applied": is_applied,
            "actions": steps.iter().map(Step::action).collect::<Vec<_>>(),
            "warnings": steps.iter().flat_map(|step| &step.warnings).collect::<Vec<_>>(),
            "jobs": steps.iter().filter_map(|step| step.job.as_ref()).collect::<Vec<_>>(),
            "changes": change.edits(),
            "transaction": Vec::from_iter(change.transaction().map(|transaction| transaction.to_value())),
            "irreversible": change.undo().err(),
            "undo_file": self.undo_file,
        }))
    }

    fn advise_undo(&self) {
        if let Some(path) = &self.undo_file {
            let command = Advice::command(format!("txn {}", path_word(path)));
            self.context.note(advice!["to undo: ", command]);
        }
    }

    fn remove_undo_file(&mut self) {
        if let Some(path) = self.undo_file.take() {
            // If the file cannot be removed, it does no harm, because its preconditions do not hold.
            let _ = std::fs::remove_file(path);
        }
    }
}

impl ChangeDecider for ConfirmedChange<'_> {
    type Error = NativeError;

    fn decide(&mut self) -> NativeResult<Option<Change>> {
        let decided = match self.source {
            ChangeSource::Decided(change) => Some(change.clone()),
            ChangeSource::Cluster(decide) => decide()?,
        };
        let Some(change) = decided else { return Ok(None) };

        self.attempts = 0;
        if let Some(outcome) = self.prepare(&change)? {
            self.outcome = outcome;
            return Ok(None);
        }
        Ok(Some(change))
    }

    fn retry(&mut self, change: &Change, failure: CommitFailure) -> NativeResult<bool> {
        self.attempts += 1;
        match &failure {
            CommitFailure::QueueChanged(_) if self.attempts < MAX_ATTEMPTS => return Ok(true),
            // The change may have been made.
            CommitFailure::Error(ClientError::UnknownOutcome { .. } | ClientError::Stopped(_)) => self.advise_undo(),
            _ => self.remove_undo_file(),
        }

        let failed_paths = match (failure, &self.source) {
            (CommitFailure::Error(error), _) => return Err(error.into()),
            (CommitFailure::Overtaken, ChangeSource::Cluster(_)) => {
                self.context
                    .note("another client has just queued a job; deciding again");
                return Ok(true);
            }
            (CommitFailure::Overtaken, ChangeSource::Decided(_)) => change.required_job_lists(),
            (CommitFailure::QueueChanged(list), _) => vec![list],
            (CommitFailure::Outdated(paths), _) => paths,
        };
        let changed = failed_paths.first().map_or("the cluster", |path| paths::short(path));
        self.context
            .note(format!("precondition failed: {changed} has changed since it was read"));
        self.context.note("nothing is changed; run the command again");
        self.emit(change, false)?;
        self.outcome = ChangeOutcome::Outdated;
        Ok(false)
    }
}

/// Returns the path for the undo file. It must not exist: an old file may be the only way to undo a change.
fn new_undo_path(options: &ChangeOptions) -> NativeResult<PathBuf> {
    let millis = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
    let path = options
        .undo
        .clone()
        .unwrap_or_else(|| format!("undo_{millis}.json").into());

    if !options.dry_run && path.symlink_metadata().is_ok() {
        return Err(usage_error(
            kinds::USAGE_UNDO,
            format!(
                "nothing is changed: '{}' exists; choose another --undo file",
                path.display()
            ),
        ));
    }

    Ok(path)
}

/// Saves the transaction that reverts a change for `agencysh txn`, and returns its path.
fn create_undo_file(path: PathBuf, transaction: &Transaction) -> NativeResult<PathBuf> {
    let text = format!("{:#}\n", json!([transaction.to_value()]));
    atomic_file::create(&path, text, atomic_file::OWNER_ONLY).map_err(|error| {
        let problem = format!("cannot write '{}': {error}", path.display());
        usage_error(
            kinds::USAGE_UNDO,
            format!("nothing is changed: {problem}; choose another --undo file"),
        )
    })?;
    Ok(path)
}
