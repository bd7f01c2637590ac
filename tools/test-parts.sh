#!/usr/bin/env bash
# The numbered parts of tools/test --full, and the record of their runs. tools/test reads this file, and defines what it uses.
# shellcheck disable=SC2154

# A function with its arguments, and a description. The four groups of script_part together contain every script once.
parts=(
  "programs                 | lint, unit tests, simulations, and the build of the benchmarks"
  "script_part gate 0 2     | the scripts of CI with all their points, first half"
  "script_part gate 1 2     | the scripts of CI with all their points, second half"
  "script_part clusters 0 2 | the other cluster scripts, first half"
  "script_part clusters 1 2 | the other cluster scripts, second half"
  "script_part others 0 2   | SDKs, outside services, packages and other slow scripts, first half"
  "script_part others 1 2   | SDKs, outside services, packages and other slow scripts, second half"
  "script_part releases 0 1 | the scripts that build and run earlier releases"
  "tidy_with_windows        | clang-tidy"
  "all_sanitizer_tests      | AddressSanitizer and UndefinedBehaviorSanitizer"
  "timed_fuzzing            | timed fuzzing"
  "thread_sanitizer         | ThreadSanitizer"
  "emulated_arm64           | the arm64 packages, under qemu-user"
)
release_scripts='upgrade|released'
# The scripts that also run under the sanitizers: between them they cross HTTP, TLS, keys, repair and concurrent writers.
sanitized_scripts='^(compat\.boto3|integration\.(tls|consistency|keys|degraded))$'
part_log=build/full-parts.log

programs() {
  lint_and_build unit_tests sim_tests benchmarks
  checked "unit tests and simulations" run_tests dist -L '^(unit|sim)$'
}

script_part() {  # GROUP INDEX COUNT: every COUNT-th script of a group
  local selection
  case "$1" in
    gate) selection=(-LE '^(unit|sim|full)$') ;;
    releases) selection=(-L '^full$' -R "$release_scripts") ;;
    clusters) selection=(-L '^full$' -E "$release_scripts" -R '\.cluster') ;;
    others) selection=(-L '^full$' -E "$release_scripts|\\.cluster") ;;
  esac
  stage "build the programs" build dist script_tests
  checked "scripts" run_named < <(names_of_tests dist "${selection[@]}" | sort | awk -v i="$2" -v n="$3" 'NR % n == i')
}

tidy_with_windows() {
  GABION_SHARE=all tidy
  stage "build the client for Windows" tools/package windows
  checked "clang-tidy for Windows" tools/lint --tidy-windows
}

all_sanitizer_tests() {
  sanitizer_tests unit
  stage "build the programs with the sanitizers" build asan quick_script_tests
  checked "scripts under the sanitizers" run_tests asan -R "$sanitized_scripts"
}

timed_fuzzing() {
  stage "build the fuzzers" build fuzz fuzz_tests
  checked "timed fuzzing" run_tests fuzz -L '^fuzz$'
}

thread_sanitizer() {
  stage "build with ThreadSanitizer" build tsan unit_tests script_tests
  checked "unit tests under ThreadSanitizer" run_tests tsan -L '^unit$'
  checked "scripts under ThreadSanitizer" run_tests tsan -R "$sanitized_scripts|^integration\\.cluster_from_one\$"
}

emulated_arm64() {
  [ "$HOSTTYPE" = x86_64 ] || { failed+=("the arm64 part compares two architectures, and needs an x86-64 machine"); return; }
  stage "build the programs" build dist gabion gabion-sync
  rm -rf build/arm64/package
  stage "build the arm64 packages" tools/package --arch arm64 --output build/arm64/package
  stage "build the arm64 tests" build arm64 arm64_tests
  checked "arm64 under qemu-user" run_tests arm64 -j1
}

# The commit under test, with a mark if the files differ from it.
tested_commit() {
  printf '%s%s' "$(git rev-parse --short=10 HEAD)" "$([ -z "$(git status --porcelain)" ] || echo +changes)"
}

check_part() {
  [ -z "$name" ] || [[ $name =~ ^[1-9][0-9]?$ && $name -le ${#parts[@]} ]] && return
  printf 'test: the parts are 1 to %d, not %s; see tools/test --parts\n' "${#parts[@]}" "$name" >&2
  exit 64
}

run_parts() {
  local number command commit start failures
  export GABION_NO_SKIPS=1 GABION_POINTS=all
  mkdir -p build
  for number in ${name:-$(seq ${#parts[@]})}; do
    read -ra command <<<"${parts[number - 1]%%|*}"
    commit=$(tested_commit) start=$SECONDS failures=${#failed[@]}
    printf '\n##### Part %d:%s\n' "$number" "${parts[number - 1]#*|}"
    # Written first, so that a part that fails to build, or is interrupted, does not show an earlier success.
    echo "$number $commit failed" >>"$part_log"
    "${command[@]}"
    [ ${#failed[@]} -ne "$failures" ] || echo "$number $commit passed $(((SECONDS - start + 59) / 60))" >>"$part_log"
  done
  list_parts
}

list_parts() {
  local number commit result minutes current done=0
  current=$(tested_commit)
  printf '%4s  %-38s  %s\n' PART 'LAST RUN' CONTENTS
  for number in $(seq ${#parts[@]}); do
    read -r _ commit result minutes <<<"$(grep -s "^$number " "$part_log" | tail -n 1)"
    printf '%4d  %-38s %s\n' "$number" "${result:-never}${commit:+ on $commit}${minutes:+, $minutes min}" "${parts[number - 1]#*|}"
    [ "$result $commit" != "passed ${current%+changes}" ] || done=$((done + 1))
  done
  printf '%d of %d parts have passed on commit %s.\n' "$done" ${#parts[@]} "${current%+changes}"
}
