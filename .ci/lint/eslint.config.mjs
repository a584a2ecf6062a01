import js from "@eslint/js";
import globals from "globals";

const BROWSER_FILES = ["crates/operator/ui/**", "docs/**"];

export default [
  // `run` chooses the files, and a script may have no extension.
  { files: [() => true], ...js.configs.recommended },

  { ignores: BROWSER_FILES, languageOptions: { globals: globals.node } },
  { files: [...BROWSER_FILES, "tests/tools/**"], languageOptions: { globals: globals.browser } },
];
