// ESLint's recommended rules. tests/lint-javascript runs them.
const globals = require("globals");

module.exports = [
  require("@eslint/js").configs.recommended,
  { languageOptions: { ecmaVersion: 2022, globals: globals.browser } },
  { files: ["**/*.cjs"], languageOptions: { ecmaVersion: "latest", globals: globals.node } },
];
