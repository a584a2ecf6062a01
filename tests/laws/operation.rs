//! A row of the table: how to call an operation, and what the laws need to know about it.

/// Rhai code. It can use the module `fixture`, and the variables that `fixture::handles` returns.
pub(crate) type Code = &'static str;

/// The namespaces whose functions are methods. The fixture has a variable of the same name for each.
const RECEIVERS: [&str; 6] = ["agency", "cluster", "job", "log", "server", "shard"];

/// The state that the fixture prepares for an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Subject {
    /// Keys, in an agency without other servers.
    #[default]
    Keys,
    Servers,
    Log,
    Shard,
    /// A shard and a queued job. The supervision is in maintenance, so that jobs stay as they are written.
    Job,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Exemption {
    Once,
    /// The part of the law *once* in which the agency changes its leader.
    Elections,
    /// The part of the law *checked means required* in which the second client does the same.
    SameCall,
    Ready,
    Slips,
    /// The part of the law *a slip destroys nothing* in which the value that the call names has another type.
    StoredType,
    Cheap,
    /// The part of the law *a small question is cheap* in which the database of the subject grows.
    SameDatabase,
    /// The part of the law *a healthy cluster is not kept waiting* in which the other client changes the Plan.
    OtherCollections,
    /// The part of that law in which the other client queues jobs.
    OtherJobs,
    /// The part of that law in which the other client takes ids.
    OtherIds,
    /// The part of that law in which the other client adds to the list of the fixture.
    OtherElements,
}

#[derive(Clone, Default)]
pub(crate) struct Operation {
    /// Its name in the reference, without directories. Several rows may have the same.
    pub(crate) name: &'static str,
    pub(crate) subject: Subject,
    receiver: Option<Code>,
    pub(crate) arguments: Vec<String>,
    pub(crate) options: Vec<(&'static str, String)>,
    pub(crate) before: Option<Code>,
    pub(crate) effect: Option<Code>,
    pub(crate) is_result_compared: bool,
    pub(crate) postcondition: Option<Code>,
    pub(crate) rivals: Vec<Code>,
    pub(crate) victims: &'static [Code],
    pub(crate) request: Code,
    pub(crate) accepted: Vec<(Code, &'static [Code])>,
    pub(crate) is_local: bool,
    pub(crate) deadlines: &'static [f64],
    pub(crate) max_seconds: Option<f64>,
    pub(crate) exemptions: Vec<(Exemption, &'static str)>,
}

pub(crate) fn row(name: &'static str, arguments: &[Code]) -> Operation {
    Operation {
        name,
        arguments: arguments.iter().map(|&code| code.to_owned()).collect(),
        ..Operation::default()
    }
}

impl Operation {
    /// Calls the method on another value than the variable that is named after its type.
    pub(crate) fn on(mut self, receiver: Code) -> Self {
        self.receiver = Some(receiver);
        self
    }

    pub(crate) fn option(mut self, name: &'static str, value: impl ToString) -> Self {
        self.options.push((name, value.to_string()));
        self
    }

    /// Prepares the fixture for each call.
    pub(crate) fn before(mut self, code: Code) -> Self {
        self.before = Some(code);
        self
    }

    /// Marks a change. The code returns a number that the call raises by one, or a condition that it makes true.
    pub(crate) fn effect(mut self, code: Code) -> Self {
        self.effect = Some(code);
        self
    }

    /// Says that the result depends only on the order of the calls, unlike a log index or a new id.
    pub(crate) fn compare_result(mut self) -> Self {
        self.is_result_compared = true;
        self
    }

    /// Gives a condition that holds when the call succeeds, whatever a rival has done during it.
    pub(crate) fn ensures(mut self, code: Code) -> Self {
        self.postcondition = Some(code);
        self
    }

    /// Adds an action of a second client. Every operation also meets the removal of its subject, and a change itself.
    pub(crate) fn rival(mut self, code: Code) -> Self {
        self.rivals.push(code);
        self
    }

    /// Marks a wait or a start: after a fault of any of the `victims`, it returns only if `request` will succeed.
    pub(crate) fn ready_for(mut self, request: Code, victims: &'static [Code]) -> Self {
        self.request = request;
        self.victims = victims;
        self
    }

    /// Says that these values have a documented meaning in place of an argument or option, and so are not slips.
    pub(crate) fn accepts(mut self, argument: Code, values: &'static [Code]) -> Self {
        self.accepted.push((argument, values));
        self
    }

    /// Says that the call can succeed without the agency.
    pub(crate) fn local(mut self) -> Self {
        self.is_local = true;
        self
    }

    /// Adds the seconds after which a long procedure is cut short.
    pub(crate) fn deadlines(mut self, seconds: &'static [f64]) -> Self {
        self.deadlines = seconds;
        self
    }

    /// Gives the simulated time that the call may take on a healthy cluster, if it has to wait for something.
    pub(crate) fn within(mut self, seconds: f64) -> Self {
        self.max_seconds = Some(seconds);
        self
    }

    pub(crate) fn exempt(mut self, from: Exemption, reason: &'static str) -> Self {
        self.exemptions.push((from, reason));
        self
    }

    pub(crate) fn is_exempt(&self, from: Exemption) -> bool {
        self.exemptions.iter().any(|(exemption, _)| *exemption == from)
    }

    /// The code of the call, such as `agency.get("Test", #{})`.
    pub(crate) fn call(&self) -> String {
        let options = Vec::from_iter(self.options.iter().map(|(name, value)| format!("{name}: {value}")));
        let mut arguments = self.arguments.clone();
        arguments.push(format!("#{{{}}}", options.join(", ")));
        let arguments = arguments.join(", ");

        let (namespace, function) = self.name.split_once("::").unwrap();
        if RECEIVERS.contains(&namespace) {
            format!("{}.{function}({arguments})", self.receiver.unwrap_or(namespace))
        } else {
            format!("{}({arguments})", self.name)
        }
    }

    pub(crate) fn call_within(&self, seconds: u64) -> String {
        self.clone().option("timeout", seconds).call()
    }
}
