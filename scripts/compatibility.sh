#!/usr/bin/env bash
# Runs python-arango and arangojs from their registries against an emulated cluster; docs/compatibility.md has the results.
#
#   scripts/compatibility.sh [PROGRAM]     PROGRAM is agencysh (default: the one in PATH)
#
# Needs python3, node, npm, git, PyPI, the npm registry and GitHub; PYTHON_ARANGO_REPOSITORY names another clone of
# python-arango, whose tests are not in its package.
set -euo pipefail
program=$(realpath "$(command -v "${1:-agencysh}")")
scripts=$(cd "$(dirname "$0")/compatibility" && pwd)
work=$(mktemp -d)
cluster=
finish() {
  [ -z "$cluster" ] || { kill "$cluster" && wait "$cluster"; } 2>/dev/null || true
  rm -rf "$work"
}
trap finish EXIT
cd "$work"

python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check python-arango==8.3.7 pytest==9.2.0
git clone --quiet --bare "${PYTHON_ARANGO_REPOSITORY:-https://github.com/arangodb/python-arango}" python-arango.git
git -C python-arango.git archive ea9c3864cd7915c3c1174763d1c4e11b59f5f5fb tests | tar -x
cp "$scripts/arangojs.mjs" "$scripts/python_arango_suite.py" .
npm install --silent --no-audit --no-fund arangojs@10.4.0

printf %s "a secret of thirty-two characters" > secret
"$program" cluster up --agents 1 --dbservers 2 --coordinators 1 --jwt-secret-file secret --topology t.json > up.log 2>&1 &
cluster=$!
until grep -q '^ready' up.log; do
  kill -0 "$cluster" || { cat up.log; exit 1; }
  sleep 0.2
done
url=$(python3 -c 'import json; print(json.load(open("t.json"))["coordinators"][0]["url"])')

status=0
venv/bin/python -W ignore::DeprecationWarning "$scripts/python_arango.py" "$url" secret || status=1
venv/bin/python -m pytest -p python_arango_suite -qq --tb=short -W ignore \
  tests/test_{document,collection,cursor}.py \
  --cluster --port "${url##*:}" --password "" --secret "$(cat secret)" --skip backup || status=1
node arangojs.mjs "$url" || status=1
exit $status
