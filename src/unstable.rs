//! The internals that the C library, the Python package and our own tests need.
//!
//! **This module is not part of the public API.** Anything in it can change or disappear in any release, and so can the
//! conversions between its types and the public ones.

#[doc(no_inline)]
pub use {
    agencysh_client::unsupported::sufficient_backend,
    agencysh_client::{AgencyClient, ClientError, ConnectionSettings, Transaction, json_excerpt},
    agencysh_cluster::{BackendKind, Cluster, Crash, ServerWatch},
    agencysh_control::{
        Environment, OnCancel, RecorderSlot, RunControl, RunGuard, RunLock, is_work_cancelled, positive_seconds,
        random_seed,
    },
    agencysh_natives::{
        DataHandle, ErrorName, LargeInteger, NativeContext, NativeError, NativeResult, handle, of_tree, to_json,
        to_plain,
    },
    agencysh_os::{OwnerProcess, lock, text::decode_document},
    agencysh_runtime::convert::null,
    agencysh_runtime::link::ScriptLine,
    agencysh_runtime::reference::NativeDoc,
    agencysh_runtime::script::{ScriptError, abort},
    agencysh_store::path::{absolute_path, index_of, segments},
};

pub use crate::host::{
    Frontend, Target, attach_arguments, call_function, call_in_module, cluster_of_scripts, eval_with, import_module,
    kinds, on_caller_stack, rebind_handle, script_error, set_variable, share_cluster, spare_builder, target_choice,
    variable,
};
pub use crate::parts::CATALOGUE;
pub use crate::parts::constructors::launch_cluster;

#[cfg(feature = "testing")]
#[doc(no_inline)]
pub use crate::parts::testing::unstable::*;

/// Implements the conversions in both directions between a public type and the type that it wraps.
macro_rules! convert {
    ($public:ty, $inner:ty) => {
        impl From<$inner> for $public {
            fn from(inner: $inner) -> Self {
                Self(inner)
            }
        }

        impl From<$public> for $inner {
            fn from(public: $public) -> Self {
                public.0
            }
        }
    };
}

convert!(crate::AgencyClient, AgencyClient);
convert!(crate::Cluster, Cluster);
convert!(crate::Permissions, agencysh_natives::Permissions);
convert!(crate::Target, Target);

impl From<Cluster> for crate::Target {
    fn from(cluster: Cluster) -> Self {
        Self(Target::Shared(cluster))
    }
}

impl From<agencysh_cluster::LaunchOptions> for crate::Target {
    fn from(options: agencysh_cluster::LaunchOptions) -> Self {
        Self(options.into())
    }
}
