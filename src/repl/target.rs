//! `:target`, and the notes after a session has moved to another cluster.

use agencysh_client::{AgencyClient, ClientError};
use agencysh_logging::secrets::mask_endpoint;
use agencysh_natives as natives;

use super::command::expand_path;
use super::languages;
use super::prompt::{self, REQUEST_TIMEOUT};
use super::runner::EntryRunner;
use crate::console::args::connection::{ServerOptions, TargetSummary};
use crate::console::args::options;
use crate::console::{UsageError, output};
use crate::host::{Dropped, Target, new_target};

impl EntryRunner<'_> {
    /// Runs `:target URL`.
    pub(super) fn switch_target(&mut self, url: &str) {
        if self.session.borrow().host().is_paused() {
            self.fail(
                "the target of a paused script cannot be changed",
                Some("use agency::connect"),
            );
            return;
        }
        if url.starts_with('-') || expand_path(url).is_file() {
            self.fail(
                "`:target` needs a URL, and takes no file or option",
                Some(
                    "commands take a dump, as in `:status FILE`; for a topology file, start a session with --topology",
                ),
            );
            return;
        }
        match self.connect(url) {
            Ok(dropped) => {
                self.transcript.add_target(&format!(":target {}", mask_endpoint(url)));
                self.show_target();
                self.target_refusal = None;
                self.note_dropped(dropped);
            }
            Err(error) => self.fail(&error.to_string(), None),
        }
    }

    /// Moves the session to a new host, whose target is the servers at an endpoint.
    fn connect(&mut self, url: &str) -> Result<Dropped, UsageError> {
        let target @ Target::Running { .. } = self.options.connection.target_from_url(url)? else {
            return Err(UsageError::Needs("`:target`", "the endpoint of an agent"));
        };

        let mut session = self.session.borrow_mut();
        let mut builder = new_target::builder_for(session.host(), target);
        builder.guards_target = true;
        builder.options.extend(ServerOptions::members_for(url));
        let dropped = session.move_to(options::build(builder)?).map_err(UsageError::of)?;

        (self.handle_interrupts)(session.host().interrupt_handle());
        self.probe = session.probe(true);
        self.target = TargetSummary {
            endpoint: Some(mask_endpoint(url)),
            user: self.target.user.take(),
            exists: true,
            ..TargetSummary::default()
        };
        Ok(dropped)
    }

    /// Prints endpoints, leader and term.
    pub(super) fn show_target(&self) {
        let target = &self.target;
        let Some(name) = target.name.as_ref().or(target.endpoint.as_ref()) else {
            return output::write("no target\n");
        };

        let details = match self.probe.client(REQUEST_TIMEOUT) {
            None => "not started yet: the first use in a script starts it\n".to_owned(),
            Some(client) => agency_lines(&client, target),
        };
        output::write(&format!("target:    {name}\n{details}"));
    }

    /// Tells the user at once if a reconnect has led to another cluster. A pipe has no prompt that would mislead.
    pub(super) fn note_left_target(&mut self) {
        if !output::is_interactive() {
            return;
        }

        let refusal = self.session.borrow().refusal_of_target();
        if refusal == self.target_refusal {
            return;
        }

        if let Some(text) = &refusal {
            let is_paused = self.session.borrow().host().is_paused();
            let alternative = if is_paused {
                ""
            } else {
                ", or switch with `:target URL`"
            };
            output::note(&format!("note: {text}{alternative}"));
        }
        self.target_refusal = refusal;
    }

    /// Names the variables and imports that have not come along to a new target.
    fn note_dropped(&self, dropped: Dropped) {
        let session = self.session.borrow();
        let variables = dropped.variables.into_iter();
        let own = variables.filter(|(name, value)| !languages::is_predefined(&session, name, value));
        let mut variables: Vec<String> = own.map(|(name, _)| name).collect();
        variables.sort();
        variables.dedup();

        for (text, names) in [
            (
                "these variables are dropped, as they hold more than plain data",
                variables,
            ),
            ("these imports are dropped", dropped.imports),
        ] {
            if !names.is_empty() {
                let names = natives::escape_control_characters(&names.join(", "));
                output::note(&format!("note: {text}: {names}"));
            }
        }
    }
}

/// The lines of `:target` about a running agency.
fn agency_lines(client: &AgencyClient, target: &TargetSummary) -> String {
    let mut endpoints = client.endpoints();
    endpoints.sort();

    let status = match client.leader_and_term() {
        Err(ClientError::NotAnAgent { .. }) => "leader:    unknown (this endpoint is not an agent)\n".to_owned(),
        Err(error) => {
            let reason = natives::escape_control_characters(&natives::with_causes(&error));
            format!("no response: {reason}\n")
        }
        Ok((leader, term)) => {
            let leader = leader.map(|leader| prompt::leader_name(&leader, client, target));
            let leader = leader.as_deref().unwrap_or("none");
            let term = term.map_or_else(String::new, |term| term.to_string());
            format!("leader:    {leader}\nterm:      {term}\n")
        }
    };
    format!("endpoints: {}\n{status}", endpoints.join(" "))
}
