//! The commands of the optional parts, as in `src/parts`.

mod editor;
mod emulation;
mod javascript;
mod operator;
mod testing;
