// Programs as trees of text: enough structure to place parentheses and to shrink, and no grammar of JavaScript.
//
// A node is `{ kind, parts }`, and a part is a node or text. Nodes are never changed. An `expression` is always used
// for its value, so any other expression can replace it; targets of assignments and callees are `fragment`s.
'use strict';

const PRECEDENCE = Object.fromEntries([
  'assignment', 'conditional', 'coalescing', 'or', 'and', 'bitOr', 'bitXor', 'bitAnd', 'equality', 'relational',
  'shift', 'additive', 'multiplicative', 'power', 'unary', 'postfix', 'primary',
].map((name, level) => [name, level]));

/** Returns a tag for template literals that makes nodes of this kind. */
const tag = (kind, precedence) => (strings, ...values) => {
  const parts = [strings[0]];
  values.forEach((value, index) => parts.push(value, strings[index + 1]));
  return { kind, precedence, parts };
};

const expression = (precedence) => tag('expression', precedence);
const primary = expression(PRECEDENCE.primary);
const unary = expression(PRECEDENCE.unary);
const assignment = expression(PRECEDENCE.assignment);
const statement = tag('statement');
const fragment = tag('fragment');

/** An expression that gets parentheses if it binds less tightly than `precedence`. */
const operand = (node, precedence = PRECEDENCE.primary) => ({ kind: 'operand', precedence, parts: [node] });

/** An expression at the start of a statement, or as the body of an arrow function. */
const leading = (node) => ({ kind: 'leading', parts: [node] });

/** Parts of which any can be left out. */
const list = (parts, separator = ', ') => ({ kind: 'list', separator, parts });
const block = (parts) => ({ kind: 'block', separator: '\n', parts });

/** The block after `try`. */
const attempt = (body) => ({ kind: 'attempt', parts: [body] });

/** The declaration of a variable; `this` and `arguments` are declared without text. */
const binding = (variable, text = variable.name) => ({ kind: 'binding', variable, parts: [text] });
const reference = (variable) => ({ kind: 'reference', variable, parts: [variable.name] });

const isNode = (part) => typeof part === 'object';

function* descendants(node) {
  for (const child of node.parts.filter(isNode)) {
    yield child;
    yield* descendants(child);
  }
}

/** Returns the source text. With `isGuarded`, all values go to `observeValue` and all exceptions to `observeError`. */
function render(node, isGuarded = false) {
  if (!isNode(node)) {
    return String(node);
  }
  let text = '';
  for (let index = 0; index < node.parts.length; index++) {
    text += (index > 0 ? node.separator ?? '' : '') + render(node.parts[index], isGuarded);
  }

  switch (node.kind) {
    case 'expression':
      return isGuarded ? `observeValue(${text})` : text;
    case 'attempt':
      return isGuarded ? `{ try ${text} catch (error) { throw observeError(error); } }` : text;
    case 'operand':
      return node.parts[0].precedence < node.precedence ? `(${text})` : text;
    case 'leading':
      return /^(\{|function\b|class\b)/.test(text) ? `(${text})` : text;
    case 'block':
      return renderBlock(text);
    default:
      return text;
  }
}

function renderBlock(text) {
  if (text === '') {
    return '{}';
  }
  return /\n|\/\//.test(text) ? `{\n  ${text.replaceAll('\n', '\n  ')}\n}` : `{ ${text} }`;
}

/** Returns the source text of each file of a program, by name. */
function renderFiles(program, isGuarded = false) {
  return new Map(program.parts.map((file) => [file.name, `${render(file, isGuarded)}\n`]));
}

const file = (name, statements) => ({ kind: 'file', name, parts: [list(statements, '\n')] });
const program = (files) => ({ kind: 'program', parts: files });

module.exports = {
  PRECEDENCE, assignment, attempt, binding, block, descendants, expression, file, fragment, isNode, leading, list,
  operand, primary, program, reference, renderFiles, statement, unary,
};
