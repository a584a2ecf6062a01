//! The kinds of values that an expression can have.

pub(crate) const UNDEFINED: u16 = 1;
pub(crate) const NULL: u16 = 2;
pub(crate) const NULLISH: u16 = UNDEFINED | NULL;
pub(crate) const BOOL: u16 = 4;
pub(crate) const INT: u16 = 8;
/// All other numbers: fractions, NaN and infinity. Rhai compares and prints them differently.
pub(crate) const FLOAT: u16 = 16;
pub(crate) const NUMBER: u16 = INT | FLOAT;
pub(crate) const STRING: u16 = 32;
pub(crate) const ARRAY: u16 = 64;
pub(crate) const OBJECT: u16 = 128;
pub(crate) const FUNCTION: u16 = 256;
/// Dates, patterns, sets, …
pub(crate) const OTHER: u16 = 512;
pub(crate) const PRIMITIVE: u16 = NULLISH | BOOL | NUMBER | STRING;
const ANY: u16 = 1023;

/// The kinds that a value can have; none while the inference has not reached it.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct Type {
    pub(crate) bits: u16,
    /// The kinds of the elements, if it is an array.
    elements: u16,
}

impl Type {
    pub(crate) const fn of(bits: u16) -> Self {
        Self {
            bits,
            elements: if bits & ARRAY == 0 { 0 } else { ANY },
        }
    }

    /// An array with elements of a type.
    pub(crate) fn list(element: Self) -> Self {
        Self {
            bits: ARRAY,
            elements: element.bits,
        }
    }

    pub(crate) fn any() -> Self {
        Self::of(ANY)
    }

    /// Returns whether it has nothing but these kinds.
    pub(crate) fn is(self, bits: u16) -> bool {
        self.bits != 0 && self.bits & !bits == 0
    }

    pub(crate) fn may_be(self, bits: u16) -> bool {
        self.bits == 0 || self.bits & bits != 0
    }

    /// Returns whether nothing is known about it, except that it may have a value.
    pub(crate) fn is_unknown(self) -> bool {
        self.bits | NULLISH == ANY
    }

    /// Returns whether Rhai converts it to a string as JavaScript does.
    pub(crate) fn is_plain_text(self) -> bool {
        self.is(STRING | INT | BOOL)
    }

    pub(super) fn without(self, bits: u16) -> Self {
        Self {
            bits: self.bits & !bits,
            ..self
        }
    }

    pub(crate) fn or(self, other: Self) -> Self {
        Self {
            bits: self.bits | other.bits,
            elements: self.elements | other.elements,
        }
    }

    /// The type of the values that a loop gets.
    pub(crate) fn element(self) -> Self {
        match self.bits {
            0 | STRING => self,
            ARRAY => Self::of(self.elements),
            _ => Self::any(),
        }
    }

    /// The type of a value to which other code can add elements.
    pub(super) fn with_any_elements(self) -> Self {
        Self::of(self.bits)
    }
}

impl FromIterator<Self> for Type {
    fn from_iter<I: IntoIterator<Item = Self>>(types: I) -> Self {
        types.into_iter().fold(Self::default(), Self::or)
    }
}
