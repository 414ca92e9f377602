#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh BUILD [CASE...]: tests the .deb and `make install` of a finished build. A case is tests/package/NAME/case.sh, and runs in
# mount and process namespaces of its own. Cases marked `# slow` run only when they are named, or with SLOW=1.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
cd "$TOP/tests/package"
cases=("${@:2}")
if [ ${#cases[@]} = 0 ]; then
  for file in */case.sh; do
    if [ -n "${SLOW:-}" ] || ! grep -q '^# slow' "$file"; then cases+=("${file%/*}"); fi
  done
fi

# Prints what this machine lacks for a case, if anything.
missing_for() {
  local program programs
  [ "$(id -u)" = 0 ] || { echo root; return; }
  read -ra programs <<< "dpkg-shlibdeps $(sed -n 's/^# needs: //p' "$1/case.sh")"
  for program in "${programs[@]}"; do command -v "$program" > /dev/null || { echo "$program"; return; }; done
  if grep -q '^# needs a cross package' "$1/case.sh" && ! compgen -G "$TOP/build/packages/*_arm*.deb" > /dev/null; then
    echo "a cross package (make packages)"
  fi
}

logs=$TOP/build/test-package
rm -rf "$logs"
mkdir -p "$logs"
for name in "${cases[@]}"; do
  missing=$(missing_for "$name")
  if [ -n "$missing" ]; then
    printf '%-60s needs %s\n' "$name" "$missing"
    count_missing "needs $missing"
    continue
  fi
  [ -n "${PACKAGE:-}" ] || PACKAGE=$(PACKAGE_DIR=$logs "$TOP/tools/package.sh" "$BUILD_DIR")
  begin=$SECONDS result=ok cgroup=coracle-package-$$
  # shellcheck disable=SC2016  # the inner shell expands $0
  PACKAGE=$PACKAGE WORK=$logs/$name CGROUP_PARENT=$cgroup unshare -m -u -p -f --kill-child --mount-proc \
    bash -euo pipefail -c '. ../kubectl/lib.sh; . ./lib.sh; . "./$0/case.sh"; substitutions_succeeded "$0"' "$name" \
    > "$logs/$name.log" 2>&1 < /dev/null || result=FAILED
  find /sys/fs/cgroup -depth -type d -path "*/$cgroup*" -exec rmdir {} + 2> /dev/null || true
  printf '%-60s %s (%d s)\n' "$name" $result $((SECONDS - begin))
  if [ $result = ok ]; then
    count_passed
  else
    count_failed
    tail -n 30 "$logs/$name.log" | sed 's/^/    /'
  fi
done
close_report package
