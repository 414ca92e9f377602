# SPDX-License-Identifier: GPL-2.0-or-later
apiVersion: v2
name: ingress-for-tests
version: 1.0.0
appVersion: v3
