# SPDX-License-Identifier: GPL-2.0-or-later
# Sized for 128 MB of RAM and a data partition of 1 GiB.
# The role, join address and token of one device belong in coracle.yaml on the boot partition.
max-pods: 16
max-store-size: 128Mi
audit-log-maxsize: 1
