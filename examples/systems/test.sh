#!/usr/bin/env bash
# Runs recipes through kill, partition, pause and a disk fault: test.sh CHAOSCTL FOLDER...
# README.md describes the files of a recipe. CYCLES sets the cycles per fault, OUT the folder for the campaigns.
set -euo pipefail

chaosctl=$1
shift
out=${OUT:-bin/test-systems}/$(date +%Y%m%d-%H%M%S)
usual='0 --fault kill(node=primary)
0 --fault partition(for=3s)
0 --fault pause(node=primary,for=3s)
0 --fault power_cut(node=primary)'
results=()
status=0

for folder in "$@"; do
	name=$(basename "$folder")
	if [[ -x $folder/install ]]; then "$folder/install"; fi
	runs=$usual
	if [[ -f $folder/runs ]]; then runs=$(grep -vE '^\s*(#|$)' "$folder/runs"); fi
	number=0
	while read -r -a words; do
		number=$((number + 1))
		got=0
		"$chaosctl" run --system "$folder/$name.yaml" --cycles "${CYCLES:-1}" --out "$out/$name-$number" "${words[@]:1}" </dev/null || got=$?
		if [[ ,${words[0]}, == *,$got,* ]]; then
			results+=("ok   $name ${words[*]:1}")
		else
			results+=("FAIL $name ${words[*]:1}: exit status $got, want ${words[0]}: see $out/$name-$number")
			status=1
		fi
	done <<<"$runs"
done
printf '%s\n' "${results[@]}"
exit "$status"
