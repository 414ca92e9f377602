#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The suite `sim`: simulated clusters and power cuts, and then kills of a real writer. Usage: sim.sh BUILD
# SEED=n replays one world. Otherwise WORLDS run for HOURS each; CUTS, MEMBERS_WORLDS and KILLS size the other parts.
set -euo pipefail
build=$1 hours=${HOURS:-1}
ninja -C "$build" coracle_sim coracle_quorum coracle_kill9 coracle_servers
if [ -n "${SEED:-}" ]; then
  "$build/coracle_servers" --seed "$SEED" --worlds 1
  "$build/coracle_quorum" --seed "$SEED" --worlds 1
  "$build/coracle_sim" --hours "$hours" --seed "$SEED" --cuts 50 --worlds 1
else
  "$build/coracle_servers" --worlds 100
  "$build/coracle_quorum" --worlds "${MEMBERS_WORLDS:-500}"
  "$build/coracle_sim" --hours "$hours" --cuts "${CUTS:-50000}" --worlds "${WORLDS:-8}"
  "$build/coracle_kill9" --rounds "${KILLS:-1000}"
fi
