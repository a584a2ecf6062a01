//! `require("buffer")`: the class that is also the global `Buffer`.
//!
//! ```rhai
//! import "arangosh/buffer" as buffer;
//! assert::equal(js::construct(buffer::Buffer, "abc").length, 3);
//! ```

export const Buffer = js::builtin("Buffer");
