//! `break`, `continue` and `return`.
//!
//! Rhai's jumps leave only one loop, and never a closure. A longer jump is passed on: it leaves the innermost frame
//! with a *note*, a string that names its target, and the code after that frame checks the note and jumps again.
//!
//! A *frame* is an enclosing construct that a jump can leave, such as a loop. For example, `break outer` in an inner
//! loop becomes `jump = "break outer"; break;`, and that loop is followed by `if jump == "break outer" { break; }`.

use super::Emitter;
use crate::rhai::{self, Block, StmtKind};
use crate::scopes::BindingId;
use crate::suites::PHASE_NAMES;
use crate::syntax::{self, Expr, Span, Stmt};

/// A jump. The numbers are indexes into the stack of frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Jump {
    Break(usize),
    Continue(usize),
    Return,
}

/// A construct that encloses a statement, such as a loop or a function.
pub(super) struct ControlFrame<'a> {
    pub(super) kind: FrameKind<'a>,
    pub(super) labels: Vec<&'a str>,
    /// The jumps that pass through it.
    pub(super) passing: Vec<Jump>,
    /// For a loop, the variable in which the `passing` jumps record their target.
    note: Option<String>,
}

impl ControlFrame<'_> {
    /// Returns whether the frame is a function in the JavaScript source.
    fn is_function(&self) -> bool {
        matches!(self.kind, FrameKind::Function { .. } | FrameKind::Callback)
    }

    /// Returns whether the frame is a function or closure in the Rhai output.
    fn is_closure(&self) -> bool {
        matches!(self.kind, FrameKind::Function { .. } | FrameKind::Protected)
    }

    /// Returns whether a `break` or `continue` needs a note to get past this frame.
    fn passes_jumps(&self) -> bool {
        !matches!(
            self.kind,
            FrameKind::Function { .. } | FrameKind::Switch { is_loop: false }
        )
    }

    fn record_passing(&mut self, jump: Jump) {
        if !self.passing.contains(&jump) {
            self.passing.push(jump);
        }
    }
}

pub(super) enum FrameKind<'a> {
    /// A function. `uses_self` is set if closures inside it use its `this`.
    Function {
        is_arrow: bool,
        uses_self: bool,
    },
    /// The closure around a block of `try … finally`. It returns a jump's note, or a result wrapped in an array.
    Protected,
    Loop(LoopStep<'a>),
    /// A callback that has become the body of a loop.
    Callback,
    /// A `switch`. `is_loop` is set if it is wrapped in a loop that runs once, so that `break` can leave it.
    Switch {
        is_loop: bool,
    },
    /// A statement with a label, in a loop that runs once.
    Labeled,
}

/// The code that runs between two iterations of a loop, which has to be repeated before each `continue`.
#[derive(Default, Clone)]
pub(super) struct LoopStep<'a> {
    pub(super) update: Option<&'a Expr>,
    /// The condition of a `do … while`, which Rhai's `continue` would skip.
    pub(super) condition: Option<&'a Expr>,
    /// The loop variables that the body copies under another name.
    pub(super) copies: Vec<BindingId>,
}

/// The construct that a statement ends. A jump to the end of that construct needs no code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tail {
    Nothing,
    File,
    /// The function, whose result is the statement's value.
    Function,
    /// A `switch` case or a loop iteration, whose end has the same effect as this jump.
    Before(Jump),
}

impl<'a> Emitter<'a> {
    /// Runs `write` inside a new frame, passing it the frame's index, and returns the statements that it adds.
    pub(super) fn in_frame(
        &mut self,
        kind: FrameKind<'a>,
        labels: Vec<&'a str>,
        write: impl FnOnce(&mut Self, usize),
    ) -> (Block, ControlFrame<'a>) {
        let position = self.at.frames.len();
        self.at.frames.push(ControlFrame {
            kind,
            labels,
            passing: Vec::new(),
            note: None,
        });
        let block = self.block(|this| write(this, position));
        (block, self.at.frames.remove(position))
    }

    /// Adds a loop whose body is a frame, followed by code that resumes the jumps which pass through the loop.
    pub(super) fn push_loop(&mut self, kind: StmtKind, frame: ControlFrame<'a>) {
        let Some(note) = frame.note else { return self.push(kind) };
        self.at.temporaries.push(note.clone());
        self.push_let(&note, rhai::Expr::Unit);
        self.push(kind);
        self.pass_on(&frame.passing, &rhai::Expr::Name(note));
    }

    /// Emits the code that resumes whichever of `jumps` is recorded in `note`.
    pub(super) fn pass_on(&mut self, jumps: &[Jump], note: &rhai::Expr) {
        for jump in jumps.iter().filter(|jump| **jump != Jump::Return) {
            let test = note.clone().binary("==", self.note_of(*jump));
            self.push_if(test, |this| this.jump(*jump));
        }
        // This test comes last: once the strings are ruled out, any note is a result wrapped in an array.
        if jumps.contains(&Jump::Return) {
            let result = note.clone().index(rhai::Expr::integer(0));
            self.push_if(note.clone().binary("!=", rhai::Expr::Unit), |this| {
                this.leave_function(Some(result))
            });
        }
    }

    /// Adds a statement with labels. Unless it is a loop, it is wrapped in one that runs once, for `break` to leave.
    pub(super) fn labeled(&mut self, stmt: &'a Stmt, mut labels: Vec<&'a str>) {
        match &stmt.kind {
            syntax::StmtKind::Labeled(label, inner) => {
                labels.push(label);
                self.labeled(inner, labels);
            }
            _ if stmt.is_loop() => self.loop_statement(stmt, labels),
            _ => {
                let (body, frame) = self.in_frame(FrameKind::Labeled, labels, |this, position| {
                    this.body(stmt, Tail::Before(Jump::Break(position)));
                    this.push(StmtKind::Break);
                });
                self.push_loop(StmtKind::Loop { test: None, body }, frame);
            }
        }
    }

    pub(super) fn break_statement(&mut self, span: Span, label: Option<&str>, tail: Tail) {
        let target = self.target(label, |kind| {
            matches!(kind, FrameKind::Loop(_) | FrameKind::Switch { .. })
        });
        self.jump_statement(span, target.map(Jump::Break), tail);
    }

    pub(super) fn continue_statement(&mut self, span: Span, label: Option<&str>, tail: Tail) {
        let target = self.target(label, |kind| matches!(kind, FrameKind::Loop(_)));
        self.jump_statement(span, target.map(Jump::Continue), tail);
    }

    /// Adds a jump, unless control gets to its target anyway. `jump` is `None` if no target has been found.
    fn jump_statement(&mut self, span: Span, jump: Option<Jump>, tail: Tail) {
        match jump {
            Some(jump) if tail == Tail::Before(jump) => {}
            Some(jump) => self.jump(jump),
            None => self.push_unsupported(span, "this jump", "it has no loop or label to go to; remove it"),
        }
    }

    /// The position of the frame that a jump goes to, within the current function.
    fn target(&self, label: Option<&str>, is_target: impl Fn(&FrameKind<'a>) -> bool) -> Option<usize> {
        for (position, frame) in self.at.frames.iter().enumerate().rev() {
            if frame.is_function() {
                break;
            }
            let is_match = match label {
                Some(label) => frame.labels.contains(&label),
                None => is_target(&frame.kind),
            };
            if is_match {
                return Some(position);
            }
        }
        None
    }

    /// Adds a `return`. As the last statement of a function or file, it usually needs no keyword.
    pub(super) fn return_statement(&mut self, value: Option<&'a Expr>, tail: Tail) {
        let function = self.at.frames.iter().rposition(ControlFrame::is_function);
        if let Some(position) = function
            && matches!(self.at.frames[position].kind, FrameKind::Callback)
        {
            // The callback has become a loop body, so `return` only ends the iteration.
            if let Some(value) = value {
                self.effect(value);
            }
            if tail != Tail::Before(Jump::Continue(position)) {
                self.jump(Jump::Continue(position));
            }
            return;
        }

        let value = value.map(|value| self.value(value));
        // ArangoDB's test runner asks some files for a result, so these must keep their final `return`.
        let has_phases = PHASE_NAMES.iter().any(|name| self.scopes.globals.contains_key(*name));
        match (tail, value) {
            (Tail::File, None) => {}
            (Tail::File, Some(value)) if !has_phases => self.push_effect(value),
            (Tail::Function, value) => self.push(StmtKind::Value(value.unwrap_or(rhai::Expr::Unit))),
            (_, value) => self.leave_function(value),
        }
    }

    /// Returns from the JavaScript function. The closure of a `try … finally` returns `[value]` instead, which
    /// `pass_on` unwraps and returns again.
    fn leave_function(&mut self, value: Option<rhai::Expr>) {
        match self.at.frames.iter().rposition(ControlFrame::is_closure) {
            Some(position) if !self.at.frames[position].is_function() => {
                self.at.frames[position].record_passing(Jump::Return);
                let result = value.unwrap_or(rhai::Expr::Unit);
                self.push(StmtKind::Return(Some(rhai::Expr::Array([result].into()))));
            }
            _ => self.push(StmtKind::Return(value)),
        }
    }

    /// Adds Rhai's own `break` or `continue` if that reaches the target, and otherwise leaves the innermost frame with
    /// a note.
    fn jump(&mut self, jump: Jump) {
        let (Jump::Break(target) | Jump::Continue(target)) = jump else {
            return self.leave_function(None);
        };

        // A `switch` that is not wrapped in a loop does not intercept Rhai's `break` and `continue`.
        let frames = &self.at.frames;
        let innermost = frames
            .iter()
            .rposition(|frame| !matches!(frame.kind, FrameKind::Switch { is_loop: false }));
        if let Some(position) = innermost
            && position > target
        {
            return self.pass_through(position, jump);
        }

        if jump == Jump::Break(target) {
            return self.push(StmtKind::Break);
        }

        if let FrameKind::Loop(step) = &self.at.frames[target].kind {
            let step = step.clone();
            self.end_iteration(&step);
            if let Some(condition) = step.condition {
                let test = self.condition(condition).negated();
                self.push_if(test, |this| this.push(StmtKind::Break));
            }
        }
        self.push(StmtKind::Continue);
    }

    /// Leaves the frame at `position` and records the jump, so that the code after the frame can resume it.
    fn pass_through(&mut self, position: usize, jump: Jump) {
        let note = self.note_of(jump);
        self.at.frames[position].record_passing(jump);
        if matches!(self.at.frames[position].kind, FrameKind::Protected) {
            return self.push(StmtKind::Return(Some(note)));
        }

        let variable = self.at.frames[position].note.clone().unwrap_or_else(|| {
            // Each nesting level needs its own variable, since inner loops also assign to the outer loops' variables.
            let level = self.at.frames[..position]
                .iter()
                .filter(|frame| frame.passes_jumps())
                .count();
            // The outermost frame never needs a note, so the names start at level 1: `jump`, `inner_jump`, …
            self.unused_name(&format!("{}jump", "inner_".repeat(level.saturating_sub(1))))
        });
        self.at.frames[position].note = Some(variable.clone());
        self.push_assign(rhai::Expr::Name(variable), note);
        self.push(StmtKind::Break);
    }

    /// Returns the string that identifies a jump, such as `"break outer"`.
    fn note_of(&self, jump: Jump) -> rhai::Expr {
        let (word, target) = match jump {
            Jump::Break(target) => ("break", target),
            Jump::Continue(target) => ("continue", target),
            Jump::Return => return rhai::Expr::Unit,
        };
        let frame = &self.at.frames[target];
        rhai::Expr::string(match (frame.labels.first(), &frame.kind) {
            (Some(label), _) => format!("{word} {label}"),
            (None, FrameKind::Callback) => "return".to_owned(),
            (None, _) => word.to_owned(),
        })
    }
}
