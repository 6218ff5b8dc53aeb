#!/usr/bin/env bash
# Records the files of a real etcd for the tests in this folder. Needs etcd, etcdctl and python3.
# Usage: record.sh OUTPUT.zip CLIENT-PORT PEER-PORT
set -euo pipefail
output=$(realpath "$1") client=http://127.0.0.1:$2
cd "$(mktemp -d)"
etcd --data-dir etcd --bcrypt-cost 4 --listen-client-urls "$client" --advertise-client-urls "$client" \
  --listen-peer-urls "http://127.0.0.1:$3" 2>log &
trap 'kill $(jobs -p) 2>/dev/null || true; rm -r "$PWD"' EXIT
ctl() { etcdctl --endpoints "$client" --dial-timeout 30s --command-timeout 30s "$@"; }

ctl get k
ctl snapshot save empty.db
for i in $(seq 2 21); do ctl put "k$((i % 4))" "$(printf '%0300d' "$i")"; done
ctl del k0                                            # revision 22
printf '\nput z 1\ndel k1\nput a 2\n\n\n' | ctl txn   # 23
ctl put large "$(printf '%09000d' 0)"                 # 24
ctl put leased 1 --lease "$(ctl lease grant 3600 | cut -d' ' -f2)"
ctl compact 10 --physical
ctl user add root:root-secret
ctl user add alice:alice-secret
ctl user add machine --no-password
ctl role add reader
ctl role grant-permission reader read k --prefix
ctl user grant-role alice reader
ctl auth enable
ctl --user root:root-secret snapshot save saved.db
kill $!
wait $! || true
cp etcd/member/snap/db copied.db
python3 -m zipfile -c "$output" empty.db saved.db copied.db
