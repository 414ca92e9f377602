# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced at the top of the tree: reads tests/suites.txt. $suite_names has the suites in the table's order.
suite_names=()
declare -A suite_flags suite_commands
while read -r name flags command; do
  suite_names+=("$name") suite_flags[$name]=$flags suite_commands[$name]=$command
done < <(grep '^[^#]' tests/suites.txt)

has_flag() { [[ ,${suite_flags[$1]}, == *,$2,* ]]; }  # has_flag SUITE FLAG

require_suite() {  # require_suite NAME
  [[ -z $1 || -z ${suite_commands[$1]:-} ]] || return 0
  echo "There is no suite '$1' in tests/suites.txt. Choose from: ${suite_names[*]}" >&2
  exit 2
}

run_suite_command() {  # run_suite_command SUITE: with $BUILD and $STATE exported. Its output ends with "N passed, N failed".
  local status=0
  bash -c "${suite_commands[$1]}" < /dev/null || status=$?
  ! has_flag "$1" status || echo "$((status == 0)) passed, $((status != 0)) failed"
  return $status
}
