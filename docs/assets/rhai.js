// Highlights the book's blocks of Rhai, which mdBook's highlighter does not know.

hljs.registerLanguage("rhai", () => ({
  keywords: {
    keyword: "as break catch const continue do else export fn for global if import in let loop private return " +
      "switch this throw try until while",
    literal: "false true",
  },
  contains: [
    hljs.C_LINE_COMMENT_MODE,
    hljs.C_BLOCK_COMMENT_MODE,
    hljs.QUOTE_STRING_MODE,
    hljs.APOS_STRING_MODE,
    { className: "string", begin: "`", end: "`" },
    { className: "number", begin: /\b\d[\d_]*(\.\d+)?/ },
  ],
}));

// mdBook has highlighted the page before it loads this file
document.querySelectorAll("code.language-rhai").forEach((block) => {
  block.innerHTML = hljs.highlight("rhai", block.textContent, true).value;
});
