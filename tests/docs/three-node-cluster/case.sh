# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
power_on 1 2 3 4 5 9
install_on 1 2 3 4 5
run_page docs/three-node-cluster.md
# The page ends by writing a configuration file, which must be valid.
ssh gw5 test -s /etc/coracle/config.yaml
ssh gw5 coracle image ls
