//! Gives our instance manager the `agencyMgr` of a team's own `agency.js`, if that is on the module path.
//!
//! ArangoDB's file is the exception, since it needs the servers of ArangoDB's framework.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use agencysh_runtime::log::notice;
use agencysh_runtime::script::abort;
use agencysh_runtime::script::paths::shortest_path;
use rhai::Dynamic;

use crate::functions::function::call;
use crate::kinds;
use crate::loader::{caller_of, modules};
use crate::objects::members;
use crate::objects::object::JsObject;
use crate::{Call, Result, run_of};

/// The name by which the file is required.
const MODULE: &str = "@arangodb/testutils/agency";

/// Set from the moment that the file is looked for, since it may use the instance manager itself.
#[derive(Default)]
struct HasLooked(AtomicBool);

/// A file `@arangodb/testutils/agency.js`, or its port.
enum ManagerFile {
    /// A team's own.
    Own(PathBuf),
    /// ArangoDB's, which needs its framework.
    OfFramework(PathBuf),
}

/// Looks for the file in the directories of a module path. A team's own counts even if ArangoDB's comes first.
fn find(module_path: &[PathBuf]) -> Option<ManagerFile> {
    let mut of_framework = None;
    for folder in module_path {
        let spellings = ["js", "rhai"].map(|extension| folder.join(MODULE).with_extension(extension));
        // A link that leads nowhere is an error, and no reason to take another manager.
        let Some(file) = spellings.into_iter().find(|file| file.is_file() || file.is_symlink()) else {
            continue;
        };
        if !file.with_file_name("instance-manager.js").is_file() {
            return Some(ManagerFile::Own(file));
        }
        of_framework.get_or_insert(file);
    }
    of_framework.map(ManagerFile::OfFramework)
}

/// Replaces the member `agencyMgr` of `instance_manager`, once for each host. If it stays ours although there is a
/// file, a note says so.
///
/// # Errors
/// Ends the run if the file cannot be used. A `catch` must not let tests pass with another manager.
pub(super) fn install(ctx: &Call, instance_manager: &Dynamic) -> Result<()> {
    let has_looked = run_of(ctx)?.extension::<HasLooked>();
    if has_looked.0.swap(true, Ordering::Relaxed) {
        return Ok(());
    }
    let (resolver, _) = caller_of(ctx)?;
    let file = match find(&resolver.directories().module_path) {
        Some(ManagerFile::Own(file)) => file,
        Some(ManagerFile::OfFramework(file)) => {
            let file = shortest_path(&file);
            let note = format!(
                "note: agencyMgr is the bundled one, because {} needs ArangoDB's framework",
                file.display()
            );
            notice(run_of(ctx)?.as_ref(), &note);
            return Ok(());
        }
        None => return Ok(()),
    };

    replace_manager(ctx, &file, instance_manager).map_err(|error| {
        has_looked.0.store(false, Ordering::Relaxed);
        let reason = match error.unwrap_inner() {
            rhai::EvalAltResult::ErrorRuntime(thrown, _) => message_of(thrown),
            other => other.to_string(),
        };
        let message = format!("the agency manager in '{}' cannot be used: {reason}", file.display());
        abort(ctx, kinds::IMPORT_UNUSABLE_MANAGER, &message)
    })
}

fn replace_manager(ctx: &Call, file: &Path, instance_manager: &Dynamic) -> Result<()> {
    let exports = modules::require(ctx, &file.with_extension("").to_string_lossy())?;
    let support = modules::require(ctx, "<stdlib>/arangosh/support/own_manager")?;
    let create = members::of_any(ctx, support, &"create".into())?;
    let manager = call(ctx, &create, None, vec![exports, instance_manager.clone()])?;

    // No script has seen the former value, so this needs none of the checks for a replaced member.
    if let Some(object) = JsObject::of(instance_manager) {
        object.insert("agencyMgr", manager);
    }
    Ok(())
}

fn message_of(thrown: &Dynamic) -> String {
    let error = crate::error::thrown_to_error_map(thrown).or_else(|| thrown.clone().try_cast());
    let message = error.and_then(|error| error.get("message").cloned());
    message.as_ref().unwrap_or(thrown).to_string()
}
