# SPDX-License-Identifier: GPL-2.0-or-later
# Sized for at least 2 GB of RAM and a data partition of 12 GiB.
# The role, join address and token of one device belong in coracle.yaml on the boot partition.
max-pods: 110
max-store-size: 2Gi
audit-log-maxsize: 16
