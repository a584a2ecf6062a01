//! Interrupter handles.

use agencysh_rs::InterruptHandle;

use crate::boundary::{catch_panic, deref, free};
use crate::error::{Error, guarded};
use crate::host::Host;

/// Interrupts the runs of a host, and may outlive the host. Free it with agencysh_interrupter_free().
pub struct Interrupter(InterruptHandle);

/// Creates an interrupter for threads that may outlive the host; it has no effect after the host is freed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_interrupter_new(host: *const Host, error: *mut *mut Error) -> *mut Interrupter {
    let body = || {
        // SAFETY: the caller passes NULL or a host that is not freed during the call
        let host = unsafe { deref(host, "host") }?;
        Ok(Box::into_raw(Box::new(Interrupter(host.interrupt_handle()))))
    };
    // SAFETY: the caller passes NULL or a valid pointer for the error
    unsafe { guarded(error, std::ptr::null_mut(), body) }
}

/// Like agencysh_interrupt(), from any thread.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_interrupter_interrupt(interrupter: *const Interrupter) {
    // SAFETY: the caller passes NULL or an interrupter that is not freed during the call
    if let Some(interrupter) = unsafe { interrupter.as_ref() } {
        catch_panic((), || interrupter.0.interrupt());
    }
}

/// Frees an interrupter. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_interrupter_free(interrupter: *mut Interrupter) {
    // SAFETY: `agencysh_interrupter_new` made it, and the caller has not freed it yet
    unsafe { free(interrupter) };
}
