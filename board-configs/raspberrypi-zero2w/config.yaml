# SPDX-License-Identifier: GPL-2.0-or-later
# Sized for 512 MB of RAM and a data partition of 3 GiB.
# The role, join address and token of one device belong in coracle.yaml on the boot partition.
max-pods: 24
max-store-size: 256Mi
audit-log-maxsize: 2
