# SPDX-License-Identifier: GPL-2.0-or-later
extends: eslint:recommended
env: {browser: true, es2022: true}
parserOptions: {sourceType: module}
overrides:
- {files: ["*.cjs", "*.mjs"], env: {node: true}}
