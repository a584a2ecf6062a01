//! agencysh as a Python module. Begin with `shell`.
//!
//! * `shell`, `open_shell`, `settings`, `test_run`: `Shell`
//! * `agency`, `transactions`, `changes`, `clients`: `Agency`
//! * `handles`, `reference`: the handles of scripts and the agency manager, whose classes are written in Python
//! * `harness`: servers that an external harness controls; `recorder`: the runner's services for tests in Python
//! * `cancellation`: `CancelToken`
//! * `signals`: blocking calls without the GIL that Ctrl-C can interrupt
//! * `callbacks`, `functions`, `sinks`: Python functions that scripts call
//! * `exit`: waits for those functions when the interpreter shuts down
//! * `values`, `absent`, `timeouts`, `errors`: conversion of values and errors
//! * `program`: the command line

mod absent;
mod agency;
mod callbacks;
mod cancellation;
mod changes;
mod clients;
mod errors;
mod exit;
mod functions;
mod handles;
mod harness;
mod open_shell;
mod program;
mod recorder;
mod reference;
mod settings;
mod shell;
mod signals;
mod sinks;
mod test_run;
mod timeouts;
mod transactions;
mod values;

use pyo3::prelude::*;

#[pymodule]
fn _agencysh(module: &Bound<'_, PyModule>) -> PyResult<()> {
    module.add("__version__", env!("CARGO_PKG_VERSION"))?;

    let atexit = module.py().import("atexit")?;
    atexit.call_method1("register", (wrap_pyfunction!(exit::finish_callbacks, module)?,))?;

    module.add("ABSENT", absent::absent(module.py())?)?;
    module.add_class::<absent::Absent>()?;
    module.add_class::<agency::Agency>()?;
    module.add_class::<cancellation::CancelToken>()?;
    module.add_class::<changes::Change>()?;
    module.add_class::<changes::Changes>()?;
    module.add_class::<handles::ScriptValue>()?;
    module.add_class::<harness::ServerWatch>()?;
    module.add_class::<harness::SharedServers>()?;
    module.add_class::<shell::Shell>()?;
    module.add_class::<test_run::TestRun>()?;
    module.add_class::<recorder::TimelineRecorder>()?;

    module.add_function(wrap_pyfunction!(settings::check_launch, module)?)?;
    module.add_function(wrap_pyfunction!(settings::choose_target, module)?)?;
    module.add_function(wrap_pyfunction!(settings::decode_text, module)?)?;
    module.add_function(wrap_pyfunction!(reference::intended_member, module)?)?;
    module.add_function(wrap_pyfunction!(reference::reference, module)?)?;
    module.add_function(wrap_pyfunction!(test_run::find_tests, module)?)?;
    module.add_function(wrap_pyfunction!(test_run::lacks_port, module)?)?;
    module.add_function(wrap_pyfunction!(test_run::refusal_of_found_file, module)?)?;
    module.add_function(wrap_pyfunction!(test_run::random_seed, module)?)?;
    module.add_function(wrap_pyfunction!(test_run::sufficient_backend, module)?)?;
    module.add_function(wrap_pyfunction!(program::command_line, module)?)
}
