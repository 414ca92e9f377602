# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Writes $FIXTURE with the binary $RELEASED: the data directories of a server (h6) and an agent (h7) after a power cut, a
# backup, and the objects as that release served them. Run it with `tests/upgrade/run.sh BUILD fixture`. Its keys protect
# nothing. The CAs are valid for 180 years, and all other credentials for the 100 years that an option can give them.
. "$TOP/tests/upgrade/extras.sh"
own_hosts 6 7
out=$WORK/fixture
mkdir -p "$out"/h{6,7}

# A server whose clock is 150 years ahead renews its CAs. Only they are kept.
make_clock
for years in 0 150; do
  jump 6 $((years * 365 * 86400))
  rm -f "$WORK/h6/kubeconfig"
  released shifted start_server 6
  eventually 10 test -s "$WORK/h6/kubeconfig"
  stop_daemon 6
done
mv "$WORK/h6/data/pki" "$WORK/h6/first-pki"
rm -r "$WORK/h6/data" "$WORK/h6/kubeconfig"
mkdir -m 700 "$WORK/h6/data" "$WORK/h6/data/pki"
cp -a "$WORK"/h6/first-pki/{ca,peer-ca}.* "$WORK/h6/data/pki/"

use_fixed_data_path 6 7
released start_shop 6 7 --certificate-life 36500d --service-cidr 10.77.0.0/16 --cluster-dns 10.77.0.10
[[ $("$RELEASED" version) = *" 0.1."* ]] || add_extras "$out"
# A clean stop puts everything into the database. What follows is only in the log.
stop_daemon 6
released start_server 6 --certificate-life 36500d
eventually 20 is_ready 6
ks 6 -n shop create configmap only-in-the-log --from-literal=a=1
ks 6 -n shop create secret generic only-in-the-log --from-literal=a=1
eventually 30 pods_run 6
eventually 20 grep -q '"name":"db-0"' "$WORK/h7/data/memory"

cp "$KUBECONFIG" "$out/kubeconfig"
ks 6 -n shop create token reader --duration 876000h > "$out/reader.token"
released token_on 6 create --ttl 0 > "$out/join.token"
dump_objects 6 "$out/objects.json"
host 6 "$RELEASED" backup "$out/state.backup" --run-dir /run/coracle
for n in 6 7; do
  crash "$n"
  cp -a "$WORK/h$n/data" "$out/h$n/"
done
rm "$out/h6/data/store/reserve"  # 256 kB of noise that every start writes again
tar --format=posix --sparse --sort=name --xattrs --xattrs-include='*' --numeric-owner -C "$out" -c . | gzip -9n > "$FIXTURE"
