//! The kinds of values that an expression can have.

bitflags::bitflags! {
    /// A set of JavaScript's kinds of values.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
    pub(crate) struct Kinds: u16 {
        const UNDEFINED = 1 << 0;
        const NULL = 1 << 1;
        const BOOL = 1 << 2;
        const INT = 1 << 3;
        /// All other numbers: fractions, NaN and infinity. Rhai compares and prints them differently.
        const FLOAT = 1 << 4;
        const STRING = 1 << 5;
        const ARRAY = 1 << 6;
        const OBJECT = 1 << 7;
        const FUNCTION = 1 << 8;
        /// Dates, patterns, sets, …
        const OTHER = 1 << 9;

        const NULLISH = Self::UNDEFINED.bits() | Self::NULL.bits();
        const NUMBER = Self::INT.bits() | Self::FLOAT.bits();
        const PRIMITIVE = Self::NULLISH.bits() | Self::BOOL.bits() | Self::NUMBER.bits() | Self::STRING.bits();
    }
}

/// The kinds that a value can have. The set is empty until inference has reached the value.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct Type {
    pub(crate) kinds: Kinds,
    /// The kinds of the elements, if it is an array.
    elements: Kinds,
    /// Whether it may be an array with holes.
    pub(crate) may_have_holes: bool,
}

impl Type {
    pub(crate) const fn of(kinds: Kinds) -> Self {
        let elements = if kinds.contains(Kinds::ARRAY) {
            Kinds::all()
        } else {
            Kinds::empty()
        };
        Self {
            kinds,
            elements,
            may_have_holes: kinds.contains(Kinds::ARRAY),
        }
    }

    /// An array without holes, and with elements of a type.
    pub(crate) fn list(element: Self) -> Self {
        Self {
            kinds: Kinds::ARRAY,
            elements: element.kinds,
            may_have_holes: false,
        }
    }

    pub(super) fn with_holes(self, may_have_holes: bool) -> Self {
        Self { may_have_holes, ..self }
    }

    pub(crate) fn any() -> Self {
        Self::of(Kinds::all())
    }

    /// Returns whether the value is certain to have one of these kinds.
    pub(crate) fn is(self, kinds: Kinds) -> bool {
        !self.kinds.is_empty() && kinds.contains(self.kinds)
    }

    pub(crate) fn may_be(self, kinds: Kinds) -> bool {
        self.kinds.is_empty() || self.kinds.intersects(kinds)
    }

    /// Returns whether inference has reached the value but learned nothing about its type.
    pub(crate) fn is_unknown(self) -> bool {
        (self.kinds | Kinds::NULLISH).is_all()
    }

    /// Returns whether Rhai converts it to a string as JavaScript does.
    pub(crate) fn is_plain_text(self) -> bool {
        self.is(Kinds::STRING | Kinds::INT | Kinds::BOOL)
    }

    pub(super) fn without(self, kinds: Kinds) -> Self {
        Self {
            kinds: self.kinds - kinds,
            ..self
        }
    }

    pub(crate) fn or(self, other: Self) -> Self {
        Self {
            kinds: self.kinds | other.kinds,
            elements: self.elements | other.elements,
            may_have_holes: self.may_have_holes || other.may_have_holes,
        }
    }

    /// The type of the elements that a loop over the value yields.
    pub(crate) fn element(self) -> Self {
        let present = self.present_element();
        if self.may_have_holes {
            present.or(Self::of(Kinds::UNDEFINED))
        } else {
            present
        }
    }

    /// The type of the elements that a method such as `forEach` visits, which skips holes.
    pub(super) fn present_element(self) -> Self {
        match self.kinds {
            kinds if kinds.is_empty() => self,
            Kinds::STRING => self,
            Kinds::ARRAY => Self::of(self.elements),
            _ => Self::any(),
        }
    }

    /// The type of a value to which other code can add elements.
    pub(super) fn with_any_elements(self) -> Self {
        Self::of(self.kinds)
    }
}

impl FromIterator<Self> for Type {
    fn from_iter<I: IntoIterator<Item = Self>>(types: I) -> Self {
        types.into_iter().fold(Self::default(), Self::or)
    }
}
