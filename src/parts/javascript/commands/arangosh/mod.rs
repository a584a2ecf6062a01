//! The front end for arangosh's command line.
//!
//! * `options` has its options, and what each means here.
//! * `command_line` finds them in the arguments and in configuration files.
//! * `profile` is what changes under arangosh's name.
//! * `steps` runs the scripts that the options name.

mod command_line;
mod options;
mod profile;
mod steps;

use std::ffi::{OsStr, OsString};

use crate::console::CommandResult;
use crate::console::args::argv::RewrittenArgs;
use crate::console::args::front_end::{FrontEnd, OwnProfile, Profile};
use crate::console::args::tokens::ArgToken;

pub(crate) struct Arangosh;

impl FrontEnd for Arangosh {
    fn profile(&self, argv: &[OsString]) -> &'static dyn Profile {
        match profile::name_in(argv) {
            Some(_) => &profile::ArangoshProfile,
            None => &OwnProfile,
        }
    }

    fn takes_word(&self, option: &str, word: &OsStr) -> bool {
        options::takes_word(option, word)
    }

    fn flag_for_false(&self, option: &str) -> Option<&'static str> {
        options::flag_for_false(option)
    }

    fn rewrite(&self, tokens: &[ArgToken], program: &clap::Command) -> CommandResult<RewrittenArgs> {
        command_line::rewrite(tokens, program)
    }
}
