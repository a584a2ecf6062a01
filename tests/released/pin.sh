#!/usr/bin/env bash
# Writes one file of each kind that a release stores: pin.sh PROGRAM REVISION
set -euo pipefail

program=$(realpath "$1")
sources=$(dirname "$(realpath "$0")")/sources
release=$(dirname "$sources")/$2
mkdir "$release"

work=$(mktemp -d)
cd "$work"
"$program" cluster up --agents 1 --dbservers 2 --coordinators 1 --data data --topology topology.json \
    --server-option agency.compaction-step-size=100 --server-option agency.compaction-keep-size=100 &
cluster=$!
trap 'kill "$cluster" 2> /dev/null || true; wait; rm -rf "$work"' EXIT
until [ -f topology.json ]; do
    kill -0 "$cluster"
    sleep 0.1
done

agencysh() { "$program" --topology topology.json "$@"; }
agencysh run "$sources/fill.rhai"
agencysh rm --force Shop/note --undo "$release/undo_rm.json"
agencysh set Supervision/Shards/s17 9001
agencysh doctor --fix lock-stale --yes --undo "$release/undo_repair.json"
agencysh dump --output "$release/dump.zip" --reason "the release"
agencysh eval 'print(json::stringify(cluster::snapshot(), 2))' > "$release/snapshot.json"
cp topology.json "$release"

agencysh cluster down
wait "$cluster"
tar --create --gzip --owner 0 --group 0 --exclude log --file "$release/data.tar.gz" data

cp "$sources"/*.js .
"$program" port ./*.js
cp ./*.rhai "$release"
