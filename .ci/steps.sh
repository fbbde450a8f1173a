# Runs the steps of .ci/run, and counts and times them.

passed=0
failed=0
log=$(mktemp)
failures=$(mktemp)
durations=$(mktemp)

# Runs a command under a heading, and records how long it took: timed NAME COMMAND...
timed() {
  local start=$SECONDS status=0
  printf '\n== %s\n' "$1"
  "${@:2}" || status=$?
  printf '%5d s  %s\n' $((SECONDS - start)) "$1" | tee -a "$durations"
  return "$status"
}

# A step that counts only if it fails: prepare NAME COMMAND...
prepare() {
  timed "$@" && return
  failed=$((failed + 1))
  echo "failed: $1" >>"$failures"
  return 1
}

# A step that counts as one test: check NAME COMMAND...
check() {
  prepare "$@" && passed=$((passed + 1))
}

logged() {
  "$@" 2>&1 | tee "$log"
}

# The number before a word in vitest's line "Tests  1 failed | 2 passed (3)", or 0.
count() {
  local n
  n=$(grep -E '^ *Tests ' "$log" | tail -1 | grep -oE "[0-9]+ $1" | cut -d' ' -f1)
  echo "${n:-0}"
}

# Vitest ignores a filter that matches nothing, as long as another one matches: filters_match COMMAND...
filters_match() {
  local word files
  files=$(find src operators test -name '*.test.ts')
  for word in "$@"; do
    [[ $word =~ ^(src|operators|test)/ ]] || continue
    # A suite's script and its configuration are no filters, and fail by themselves if they are missing.
    [[ $word == *.mjs || $word == *.config.ts || $files == *"$word"* ]] && continue
    echo "the filter $word matches no test"
    return 1
  done
}

# A step that runs vitest, whose tests are counted: tests NAME COMMAND...
tests() {
  local status=0 passes fails
  filters_match "${@:2}" | tee -a "$failures" || status=$?
  timed "$1" logged "${@:2}" || status=$?
  passes=$(count passed)
  fails=$(count failed)
  # A suite can fail without a failed test, and a suite that skipped everything has not run.
  if [ "$fails" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$passes" -eq 0 ]; }; then fails=1; fi
  passed=$((passed + passes))
  failed=$((failed + fails))
  [ "$fails" -eq 0 ] || echo "failed: $1" >>"$failures"
  grep -E -A 6 '^ FAIL ' "$log" | cut -c1-300 >>"$failures"
}

# The failures are repeated here, because often only the end of a long output is kept.
finish() {
  printf '\n== Summary\n'
  cat "$durations"
  printf '%5d s  in all\n' "$SECONDS"
  cat "$failures"
  rm -f "$log" "$failures" "$durations"
  printf '\n%s passed, %s failed\n' "$passed" "$failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
  exit
}
