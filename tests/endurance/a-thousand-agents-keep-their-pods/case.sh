# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Through a rollout, the leader's death and an outage of all their links, no server runs out of memory, no Pod is evicted, no
# request of an administrator fails, and there is no needless election.
run_fleet 100 1000
