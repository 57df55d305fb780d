# shellcheck shell=bash
# The results of slices. Each slice has a file in the cache, which only grows, so that several
# clones can share it. A line has the commit, the result, the seconds, the seed and the time.

records=$ENSEMBLE_CACHE/slices

# Prints the commit. A "+" behind it says that the checkout has changes.
checkout_state() {
  local changes
  changes=$(git status --porcelain --untracked-files=normal) || changes=unknown
  echo "$(git rev-parse HEAD)${changes:++}"
}

# record SLICE COMMIT RESULT SECONDS SEED
record() {
  { mkdir -p "$records" && echo "${*:2} $(date -u +%FT%RZ)" >>"$records/$1.txt"; } ||
    give_up "Cannot record the result of $1 in $records"
}

# last_record SLICE [COMMIT]: fails if there is none
last_record() { grep -sE '^\S+ [a-z]+ [0-9]+ \S+ \S+$' "$records/$1.txt" | grep "^${2:+$2 }" | tail -n 1; }

# Prints the oldest seed that has failed and not passed since, so that luck cannot hide a fault.
failing_seed() {
  awk '$2 == "failed" { order[++count] = $4; failing[$4] = 1 }
    $2 == "passed" { delete failing[$4] }
    END { for (i = 1; i <= count; i++) if (order[i] in failing) { print order[i]; exit } }' \
    "$records/$1.txt" 2>/dev/null | grep -x '[0-9]\+'
}

# open_slices SLICE...: prints those that have not passed on this commit
open_slices() {
  local name state
  state=$(checkout_state)
  for name in "$@"; do
    [[ $state != *+ && $(last_record "$name" "$state") == "$state passed "* &&
      ! $(failing_seed "$name") ]] || echo "$name"
  done
}

# count_records SLICE...
count_records() {
  local state
  state=$(checkout_state)
  echo "The last output of each slice is in $records"
  if [[ $state == *+ ]]; then
    echo "The checkout has changes that are not committed, so no result counts for it"
  else
    echo "$(($# - $(open_slices "$@" | wc -l))) of $# slices have passed on ${state:0:8}"
  fi
}

# list_records SLICE...: prints the last result on this commit, or else on any other
list_records() {
  local name state commit result seconds seed failing time row='%-20s %-11s %8s  %-18s %-18s %s\n'
  state=$(checkout_state)
  # shellcheck disable=SC2059
  print_row() { printf "$row" "$@"; }
  print_row SLICE RESULT DURATION COMMIT TIME SEED
  for name in "$@"; do
    if read -r commit result seconds seed time < <(last_record "$name" "$state" || last_record "$name"); then
      [[ ${commit%+} == "${state%+}" ]] || commit+=" (other)"
      seconds=$(printf '%dm%02ds' $((seconds / 60)) $((seconds % 60)))
      failing=$(failing_seed "$name")
      [[ ${failing:-$seed} == "$seed" ]] || seed+=", but $failing has failed"
      [[ $result != unfinished ]] || seconds=-
      print_row "$name" "$result" "$seconds" "${commit:0:8}${commit:40}" "$time" "$seed"
    else
      print_row "$name" "never run" - - - -
    fi
  done
  count_records "$@"
}
