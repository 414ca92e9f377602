# SPDX-License-Identifier: GPL-2.0-or-later
# Sized for at least 1 GB of RAM and a data partition of 6 GiB.
# The role, join address and token of one device belong in coracle.yaml on the boot partition.
max-pods: 64
max-store-size: 512Mi
audit-log-maxsize: 4
