# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A tmpfs stands in for the page's USB disk. The claim is that of the page about storage.
power_on 1
install_on 1
ssh gw1 'mount -t tmpfs tmpfs /mnt && mkdir -p /mnt/usb/coracle && mount -t tmpfs tmpfs /mnt/usb/coracle'
ssh gw1 'echo "backup-repository: gw1:/mnt/usb/coracle" > /etc/coracle/config.yaml'
start_server_on_gw1
run_page docs/storage.md
run_page docs/backups.md
