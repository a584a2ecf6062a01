// Reduces a program for as long as its translation is wrong, or reported, for the same reason.
'use strict';

const { compare } = require('./compare');
const { runOriginal } = require('./original');
const { descendants, isNode, primary } = require('./tree');

const SIMPLEST_VALUES = [primary`1`, primary`''`, primary`[]`];

/** The outermost nodes of a kind below `node`. */
function nearest(node, kind) {
  return node.parts.filter(isNode).flatMap((child) => child.kind === kind ? [child] : nearest(child, kind));
}

/** Yields `parts` without a half, without a quarter, and so on down to single parts. */
function* withoutRanges(parts) {
  for (let length = Math.max(1, parts.length >> 1); length >= 1; length >>= 1) {
    // from the end, as later statements depend on earlier ones
    for (let start = parts.length - length; start >= 0; start -= length) {
      yield [...parts.slice(0, start), ...parts.slice(start + length)];
    }
  }
}

/** Yields what could stand in place of a node, of which a part is left out. */
function* omissions(node) {
  if (!['program', 'list', 'block'].includes(node.kind)) {
    return;
  }
  for (const parts of withoutRanges(node.parts)) {
    yield { ...node, parts };
  }

  // the body of a loop, a branch or a function in place of the whole statement
  for (const [index, part] of node.parts.entries()) {
    for (const body of part.kind === 'statement' ? nearest(part, 'block') : []) {
      yield { ...node, parts: [...node.parts.slice(0, index), ...body.parts, ...node.parts.slice(index + 1)] };
    }
  }
}

/** Yields simpler expressions. */
function* simplifications(node) {
  if (node.kind === 'expression') {
    yield* nearest(node, 'expression');
    yield* SIMPLEST_VALUES;
  }
}

/** Yields all trees that result from one replacement, outer nodes first. */
function* variants(node, replacementsOf) {
  yield* replacementsOf(node);
  for (const [index, child] of node.parts.entries()) {
    for (const variant of isNode(child) ? variants(child, replacementsOf) : []) {
      yield { ...node, parts: node.parts.map((part, position) => position === index ? variant : part) };
    }
  }
}

/** Node does not notice a missing declaration or module in code that it does not run, but the translator does. */
function isSelfContained(program) {
  const nodes = [...descendants(program)];
  const declared = new Set(nodes.filter((node) => node.kind === 'binding').map((node) => node.variable));
  return nodes.every((node) => node.kind !== 'reference' || declared.has(node.variable));
}

const sourceOf = (original) => [...original.files.values()].join('\0');

/** Takes and returns `{ program, original, outcome }`. */
async function shrink(agencysh, start) {
  let best = start;
  const tried = new Set();

  async function isImprovedBy(program) {
    const original = isSelfContained(program) ? runOriginal(program) : undefined;
    const source = original && sourceOf(original);
    if (!original || source.length >= sourceOf(best.original).length || tried.has(source)) {
      return false;
    }
    tried.add(source);

    const [outcome] = await compare(agencysh, [original]);
    if (outcome.verdict !== start.outcome.verdict || outcome.reason !== start.outcome.reason) {
      return false;
    }
    best = { program, original, outcome };
    return true;
  }

  // After a success the search goes on at the same position: the variants before it have just failed.
  async function sweep(replacementsOf) {
    let candidates = [...variants(best.program, replacementsOf)];
    for (let position = 0; position < candidates.length;) {
      if (await isImprovedBy(candidates[position])) {
        candidates = [...variants(best.program, replacementsOf)];
      } else {
        position++;
      }
    }
  }

  // omissions gain most, so expressions are simplified only when no omission is left
  for (let before; before !== best;) {
    before = best;
    await sweep(omissions);
    if (before === best) {
      await sweep(simplifications);
    }
  }
  return best;
}

module.exports = { shrink };
