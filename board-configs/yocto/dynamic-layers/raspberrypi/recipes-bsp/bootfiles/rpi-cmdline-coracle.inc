# SPDX-License-Identifier: GPL-2.0-or-later
# The device trees turn the memory controller off, and Pods need it for their limits.
CMDLINE:append = " cgroup_enable=memory"
