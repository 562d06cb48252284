#!/usr/bin/env bash
# Measures which planted bugs chaosctl finds. See README.md.
set -euo pipefail

if [[ $# -lt 3 || $# -gt 4 || ! $2 =~ ^(tuning|held-out|none)$ || ! $3 =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: $0 CHAOSCTL tuning|held-out|none SECONDS [SEED]" >&2
  exit 2
fi
if ! chaosctl=$(command -v "$1") || ! command -v jq >/dev/null; then
  echo "$0: needs the programs $1 and jq" >&2
  exit 2
fi
chaosctl=$(realpath "$chaosctl")
bug_set=$2
budget=$3
seed=${4:-1}
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
pid=

# Ends the running campaign, if any, and waits until it has healed its faults.
stop_campaign() {
  if [[ -n $pid ]]; then
    kill -INT "$pid" 2>/dev/null || true
    wait "$pid" || true
    pid=
  fi
}

trap 'stop_campaign; if [[ -z ${KEEP:-} ]]; then rm -rf "$work"; fi' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

list_bugs() {
  if [[ $bug_set == none ]]; then
    printf '%s\tnone\n' raftstore jobapp
  else
    tail -n +2 "$here/$bug_set.tsv"
  fi
}

# Prints why the first failed cycle failed. The last line of a report may be incomplete.
first_failure() {
  { grep -hsF '"verdict":"fail"' runs/*/chaos-report.jsonl || true; } | jq -Rnr '
    [inputs | fromjson? | select(.verdict == "fail")][0] // empty
    | [.findings[] | select(.verdict == "fail" and .gating)][0]
    | "\(.checker): \(.reason)" | gsub("\\s+"; " ")'
}

measure() {
  local service=$1 bug=$2 started=$SECONDS outcome=found status=0 reason elapsed
  mkdir "$work/$service-$bug"
  cd "$work/$service-$bug"
  # Without job control, a background process would ignore SIGINT.
  set -m
  "$chaosctl" run --system "$here/$service.yaml" --bin "$work/bin/$service" --set "bug=$bug" \
    --for "${budget}s" --seed "$seed" --fail-fast </dev/null >stdout 2>stderr &
  pid=$!
  set +m
  while kill -0 "$pid" 2>/dev/null && [[ -z $(first_failure) ]]; do
    sleep 0.5
  done
  elapsed=$((SECONDS - started))
  reason=$(first_failure)
  if [[ -z $reason ]]; then
    outcome=missed
    wait "$pid" || status=$?
    pid=
    reason=-
  fi
  if ((status != 0)); then
    reason="chaosctl exited with $status: $(tail -n 1 stderr)"
  fi
  stop_campaign
  printf '%s\t%s\t%s\t%s\t%s\n' "$service" "$bug" "$outcome" "$elapsed" "$reason"
}

if [[ -n ${KEEP:-} ]]; then
  echo "campaigns are kept in $work" >&2
fi
go build -C "$here" -o "$work/bin/" ./raftstore ./jobapp
export PATH="$work/bin:$PATH"
while IFS=$'\t' read -r service bug _; do
  measure "$service" "$bug"
done < <(list_bugs)
