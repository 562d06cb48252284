#!/bin/sh
# Starts member 0, 1 or 2 of an etcd cluster in the background, on the data that it has. It stands for the way in which you start yours.
set -eu
member=$1 data=${2:-data}
mkdir -p "$data"
etcd --name "m$member" --data-dir "$data/$member" \
	--listen-client-urls "http://127.0.0.1:2379$member" --advertise-client-urls "http://127.0.0.1:2379$member" \
	--listen-peer-urls "http://127.0.0.1:2380$member" --initial-advertise-peer-urls "http://127.0.0.1:2380$member" \
	--initial-cluster m0=http://127.0.0.1:23800,m1=http://127.0.0.1:23801,m2=http://127.0.0.1:23802 \
	</dev/null >>"$data/$member.log" 2>&1 &
echo $! >"$data/$member.pid"
