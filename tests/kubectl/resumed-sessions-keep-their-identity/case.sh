# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# needs: openssl
# OpenSSL resumes sessions of TLS 1.2, and of TLS 1.3 if the build has it.
"$CORACLE" kubeconfig resumer crew --data-dir "$WORK/data" --run-dir "$WORK/run" \
  --server https://127.0.0.1:6443 > "$WORK/resumer.kubeconfig"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /O=system:masters/CN=intruder \
  -keyout "$WORK/intruder.key" -out "$WORK/intruder.crt" 2> /dev/null
PYTHONPATH=.. PYTHONDONTWRITEBYTECODE=1 python3 resumption.py
