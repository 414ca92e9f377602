# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by world.sh: runs the cases of a suite, each a folder with a case.sh. A runner calls select_cases and run_cases,
# defines run_case and after_failure, and calls close_cases on exit. Both functions find the case in $CASE and $NS.
# If CASE_RECORDS names a directory, results are kept there, and a case that has passed is not run again.

select_cases() {  # select_cases SUITE FOLDER [CASE...]: all cases of the folder unless some are named
  local folder
  CASES_SUITE=$1 CASES_FOLDER=$2 CASES=("${@:3}") CASES_FINISHED=0
  [ ${#CASES[@]} != 0 ] || for folder in "$2"/*/; do
    [ ! -d "$folder" ] || [[ $folder == */__pycache__/ ]] || CASES+=("$(basename "$folder")")
  done
  [ "${LONG_CASES:-all}" = all ] || skip_other_long_cases
}

skip_other_long_cases() {  # keeps those of the group $LONG_CASES
  local each all=("${CASES[@]}")
  CASES=()
  for each in "${all[@]}"; do
    if grep -qE "^[^#$LONG_CASES] +$CASES_SUITE +$each\$" "${LONG_CASES_FILE:-$TOP/tests/long_cases.txt}"; then
      count_skipped "a long case outside this run's group (LONG_CASES=all runs it)"
    else
      CASES+=("$each")
    fi
  done
}

# missing_tool CASE_FILE: prints a tool that the case needs and this machine lacks; fails if there is none. A case says
# "# needs: PROGRAM..." for each, and "# kubectl: any" if Debian 12's kubectl 1.20 can run it.
missing_tool() {
  local tool
  for tool in $(sed -n '/^# needs: spare time/d; s/^# needs: //p' "$1" | xargs); do
    case $tool in
      client-node) [ -n "${CLIENT_NODE:-}" ] || { echo "Node.js 26 and the npm package @kubernetes/client-node"; return 0; } ;;
      kubectl-1.20) [ -x "$TOP/build/clients/$tool" ] || { echo "Debian 12's kubectl (tools/clients.sh fetches it)"; return 0; } ;;
      cni-plugins) [ -e "$TOP/build/image-tools/cni.complete" ] || { echo "CNI plugins (tools/image_tools.sh cni)"; return 0; } ;;
      wireguard) [ -e "$TOP/build/image-tools/wireguard.complete" ] || { echo "wireguard-go and wg (tools/image_tools.sh wireguard)"; return 0; } ;;
      oidc-provider) [ -e "$TOP/build/oidc-provider/complete" ] || { echo "Node.js 26 and the npm package oidc-provider"; return 0; } ;;
      trixie-containerd) [ -x "$TOP/build/containerd-13/usr/bin/containerd" ] || { echo "Debian 13's containerd"; return 0; } ;;
      real-rauc) [ -x "$TOP/build/rauc/usr/bin/rauc" ] || { echo "Debian 12's RAUC"; return 0; } ;;
      go-tls-server) [ -x "$TOP/build/go/tls-server" ] || { echo "Debian 12's Go"; return 0; } ;;
      helm) [ -n "${HELM:-}" ] || { echo "Helm 4, which Debian does not package (put it on the PATH, or install micromamba)"; return 0; } ;;
      *) command -v "$tool" > /dev/null || { echo "$tool"; return 0; } ;;
    esac
  done
  [ "${KUBECTL_MINOR:-0}" -lt 27 ] && ! grep -q '^# kubectl: any' "$1" && echo "kubectl 1.27 or newer (make deps fetches one)"
}

cases_need() {  # cases_need PROGRAM: one of the selected cases does
  local each
  for each in "${CASES[@]}"; do
    ! grep -qs "^# needs:.* $1\b" "$CASES_FOLDER/$each/case.sh" || return 0
  done
  return 1
}

machine_is_busy() {
  local load
  read -r load _ < /proc/loadavg
  [ "${load%.*}" -ge $((4 * $(nproc))) ]
}

case_summary() { :; }  # A runner may print more on the line of a case.
reason_to_skip() { false; }  # A runner may print why the case in the file $1 does not apply.
recover_from_failure() { :; }  # A runner may repair what a failed case left, so that the next cases can pass.

run_or_skip_case() {
  local file=$CASES_FOLDER/$CASE/case.sh log=$WORK/$CASE.log reason begin status result=ok
  local record=${CASE_RECORDS:+$CASE_RECORDS/${WORK##*/}.$CASE}
  if [ ! -f "$file" ]; then
    printf '%-60s FAILED: no such case\n' "$CASE"
    count_failed
    return
  elif [ -n "$record" ] && [ -e "$record.ok" ]; then
    printf '%-60s ok (in an earlier run)\n' "$CASE"
    count_passed
    return
  elif reason=$(missing_tool "$file"); then
    printf '%-60s not run: needs %s\n' "$CASE" "$reason"
    count_missing "needs $reason"
    return
  elif reason=$(reason_to_skip "$file"); then
    printf '%-60s not run: %s\n' "$CASE" "$reason"
    count_skipped "$reason"
    return
  elif grep -q '^# needs: spare time' "$file" && machine_is_busy; then
    printf '%-60s not run: the machine is busy\n' "$CASE"
    count_skipped "needs a load below 4 a core"
    return
  fi
  begin=$(date +%s%N)
  set +e  # Not as the condition of an `if`: bash would then ignore `set -e` in all of the case.
  (
    set -euo pipefail
    watch_substitutions "$WORK/$CASE.substitutions"
    run_case
  ) > "$log" 2>&1
  status=$?
  set -e
  if [ $status = 0 ] && [ -s "$WORK/$CASE.substitutions" ]; then
    sed 's/^/FAILED: /' "$WORK/$CASE.substitutions" >> "$log"
    status=1
  fi
  if sanitizer_reports "$log" > /dev/null; then status=1; fi
  [ $status = 0 ] || result=FAILED
  if [ $status = 0 ] && [ -n "$record" ] && [ -e "$record.FAILED" ]; then
    result="FAILED: flaky, since it failed in an earlier run"
  elif [ -n "$record" ] && [ $status != 130 ] && [ $status != 143 ]; then  # An interruption is no result.
    cp "$log" "$record.$result"
  fi
  if [ "$result" = ok ]; then count_passed; else count_failed; fi
  printf '%-60s %s (%d ms)%s\n' "$CASE" "$result" $((($(date +%s%N) - begin) / 1000000)) "$(case_summary)"
  [ $status = 0 ] || after_failure 2>&1 | sed 's/^/    /' || true
  [ $status = 0 ] || recover_from_failure
}

run_cases() {
  export CASE NS
  for CASE in "${CASES[@]}"; do
    NS=t-${CASE:0:50}
    NS=${NS%-}
    run_or_skip_case
    CASES_FINISHED=$((CASES_FINISHED + 1))
  done
}

fail_on_sanitizer_reports() {  # fail_on_sanitizer_reports LOG...
  local reports
  reports=$(sanitizer_reports "$@") || return 0
  printf 'FAILED: sanitizer reports\n%s\n' "$reports" | sed '2,$s/^/    /'
  count_failed
}

close_cases() {  # close_cases STATUS: of the runner. If it ends early, the cases that it did not reach count as failed.
  [ -n "${CASES_SUITE:-}" ] || return 0
  local left=$((${#CASES[@]} - CASES_FINISHED))
  if [ "$1" != 0 ] || [ $left != 0 ]; then
    echo "FAILED: the runner ended with status $1, and $left cases did not run"
    count_failed $((left > 0 ? left : 1))
  fi
  close_report "$CASES_SUITE"
}
