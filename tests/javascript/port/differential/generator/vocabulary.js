// Names, literals and comments, as source text. Many are chosen because they mean something in Rhai.
'use strict';

const words = (text) => text.trim().split(/\s+/);

const PLAIN_NAMES = words('a b c d i k n x y z acc item list total value result count first shardId maxCount');

/** Keywords, reserved words, functions and namespaces of Rhai and agencysh, and names that a translator may invent. */
const AWKWARD_NAMES = words(`
  call fn js state $x _ $ __ _1 x_ call_ a$b loop until is go sync shared match use as curry type_of is_def_var Fn
  debug global nil spawn thread goto exit len range keys min max abs json log time self args rest tmp error
  shard_id max_count LIMIT größe`);

/** No built-in prototype has these, in JavaScript or in the library `js`. */
const PLAIN_MEMBERS = words('z y b a id size next zeta alpha tag is_empty default new fn type_of $ref _ print');
const AWKWARD_MEMBERS = [
  ...words('len call push keys map get set contains to_string remove debug this static private 10 9 0'),
  'a b', 'x-y', '',
];
const METHOD_NAMES = words('run step add print call push len get map filter contains to_string debug curry eval drain');
const CLASS_NAMES = words('Shape Counter Node Queue Fn Base Item');
const LABELS = words('outer inner loop next');

const NUMBERS = words('0 1 1 2 2 3 4 5 7 10 12 100 -1 -2 -7 0.5 1.5 -2.5 0.1 2.0');
const RARE_NUMBERS = words('NaN Infinity -Infinity 255 0xff 1e3 1e-7 .25 2147483647 4294967296 -2147483648');

const STRINGS = ["''", "'a'", "'b'", "'ab'", '"abc"', "'Hello'", "'a,b,c'", "' x y '", "'0'", "'1'", "'10'", "'2.5'"];
const AWKWARD_STRINGS = [
  "'*/'", "'/* x'", "'// y'", "'\\\\'", "'a\\\\nb'", "'`'", "'``'", "'${x}'", "'$'", "'\"'", '"\'"', "'\\''", "'\\n'",
  "'\\t'", "'é€'", "'\\u00e4\\x41'", "'{}'", "'#{'", "'js::x'", "'null'", "'true'", "' 7 '", "'0x10'", "'1e2'", "'$&'",
];
const TEMPLATE_TEXTS = [
  '', '', ' ', 'a', ': ', '\\`', '\\${', '$ ', '\\\\', '\\n', '\n', '"', "'", '*/', '{', '}', '#',
];

const COMMENTS = [
  '// plain', '/// three slashes', '//! bang', '// ends with a backslash \\', '// */ and /*', '// `${x}` "', '//',
  '/* a /* nested */', '/** documentation */', '/**/', '/***/', '/* first\n * second // third\n */', '/*/ odd */',
  '// js::unsupported("x"); import "y" as z;',
];

module.exports = {
  AWKWARD_MEMBERS, AWKWARD_NAMES, AWKWARD_STRINGS, CLASS_NAMES, COMMENTS, LABELS, METHOD_NAMES, NUMBERS,
  PLAIN_MEMBERS, PLAIN_NAMES, RARE_NUMBERS, STRINGS, TEMPLATE_TEXTS,
};
