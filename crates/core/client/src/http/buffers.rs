//! The buffers of a connection, which take only as much memory as its messages need.
//!
//! ureq's own write zeros to their whole length, which for the connections of a thousand tasks is 200 MB. These ask the
//! allocator for zeros instead, so that the system provides each page on its first use.

use std::ops::Range;

use ureq::unversioned::transport::Buffers;

/// Size of the input buffer, which limits the length of the response's head.
pub(super) const INPUT_BYTES: usize = 128 * 1024;

/// Size of the output buffer, which limits the length of a line in the request's head.
pub(super) const OUTPUT_BYTES: usize = 64 * 1024;

#[derive(derive_more::Debug)]
#[debug("ConnectionBuffers")]
pub(super) struct ConnectionBuffers {
    input: Vec<u8>,
    /// The part of `input` that has been received and not consumed.
    unread: Range<usize>,
    output: Vec<u8>,
    /// False if the parser has found too little input at its last attempt.
    has_consumed: bool,
}

impl ConnectionBuffers {
    pub(super) fn new() -> Self {
        Self {
            input: vec![0; INPUT_BYTES],
            unread: 0..0,
            output: vec![0; OUTPUT_BYTES],
            has_consumed: false,
        }
    }

    /// Makes room behind the unread input. Usually there is none to move.
    fn move_input_to_front(&mut self) {
        if self.unread.start > 0 {
            self.input.copy_within(self.unread.clone(), 0);
            self.unread = 0..self.unread.len();
        }
    }
}

impl Buffers for ConnectionBuffers {
    fn output(&mut self) -> &mut [u8] {
        &mut self.output
    }

    fn input(&self) -> &[u8] {
        &self.input[self.unread.clone()]
    }

    fn input_append_buf(&mut self) -> &mut [u8] {
        self.move_input_to_front();
        &mut self.input[self.unread.end..]
    }

    fn input_appended(&mut self, amount: usize) {
        self.unread.end += amount;
    }

    fn input_consume(&mut self, amount: usize) {
        self.has_consumed = amount > 0;
        self.unread.start += amount;
    }

    /// A server that talks before the request has been sent may have filled the input, so the scratch space is extra.
    fn tmp_and_output(&mut self) -> (&mut [u8], &mut [u8]) {
        self.move_input_to_front();
        let end = self.unread.end;
        if self.input.len() < end + OUTPUT_BYTES {
            self.input.resize(end + OUTPUT_BYTES, 0);
        }
        (&mut self.input[end..], &mut self.output)
    }

    fn can_use_input(&self) -> bool {
        self.has_consumed && !self.unread.is_empty()
    }
}
