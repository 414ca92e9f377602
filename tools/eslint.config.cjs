// SPDX-License-Identifier: GPL-2.0-or-later
// lint.sh sets NODE_PATH to the folder with these packages.
const js = require('@eslint/js');
const globals = require('globals');

/** @type {import('eslint').Linter.Config[]} */
module.exports = [
  js.configs.recommended,
  {languageOptions: {globals: globals.browser}},
  {files: ['**/*.cjs', '**/*.mjs'], languageOptions: {globals: globals.node}},
];
