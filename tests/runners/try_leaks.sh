# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by run.sh: tools/try_leaks.py on single statements.

check_try() {  # check_try STATEMENT
  echo "Result<Pair> make() { $1 }" > "$WORK/try.cc"
  "$TOP/tools/try_leaks.py" "$WORK/try.cc"
}
try_accepts() { passes "$(declare -f check_try); check_try ${1@Q}"; }
try_refuses() { passes "$(declare -f check_try); refuses 'this TRY can leak' check_try ${1@Q}"; }

try_accepts 'return Pair{TRY(first()), name};'
try_accepts 'if (known) { use(name, TRY(first())); }'
try_accepts 'return Pair{name, [&]() -> Result<> { TRY(first()); return {}; }};'
try_refuses 'return Pair{name, TRY(second())};'
try_refuses 'use({.name = name, .value = wrap(TRY(second()))});'
try_refuses 'return {{name, {TRY(second())}}};'
try_refuses 'keep(new Pair(TRY(first())));'
