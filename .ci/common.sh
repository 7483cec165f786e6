# What .ci/run and .ci/nightly share: steps with a deadline, and their logs and times.
# shellcheck shell=bash
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
export PATH="$PWD/artifacts/conda/bin:$PATH:$PWD/artifacts/tools"
# A test that lacks its program fails.
export AKKARAFT_TEST_ALL=1

# begin NAME: keeps the logs in artifacts/logs/NAME, and sees to it that no process outlives this script.
begin() {
    logs=$PWD/artifacts/logs/$1
    rm -rf "$logs" artifacts/test-results
    mkdir -p "$logs"
    touch "$logs/output" "$logs/times"

    mark=TEST_RUNNER_$$_$RANDOM
    folder=$(mktemp -d)
    chmod 1777 "$folder"
    exec 9> >(setsid sh tests/AkkaRaft.Testing/reaper.sh "$mark" "$folder")
    export "$mark=1" TMPDIR="$folder"
    trap report EXIT
}

# step MINUTES COMMAND...: a step that fails ends the script.
step() {
    local minutes=$1 began=$SECONDS status=0 printed
    shift
    echo "== $*"
    # Only this shell may hold the reaper's pipe. The output goes through a file, because a leftover child would keep a pipe open.
    printed=$(wc -c <"$logs/output")
    timeout --kill-after 10 "${minutes}m" "$@" 9>&- >>"$logs/output" 2>&1 &
    tail --bytes "+$((printed + 1))" --follow --pid $! "$logs/output" 9>&-
    wait $! || status=$?
    [ "$status" -ne 124 ] || echo "This step has not ended within $minutes minutes: $*"
    printf '%5d s  %s\n' "$((SECONDS - began))" "$*" >>"$logs/times"
    return "$status"
}

# count OUTCOME: adds up the summaries of all projects.
count() { sed -nE "s/^[A-Za-z]+! .*$1: +([0-9]+),.*/\1/p" "$logs/output" | awk '{ sum += $1 } END { print sum + 0 }'; }

# Adds up the durations of each class's tests in the TRX files. Classes run in parallel, and their fixtures are not counted.
slowest_classes() {
    [ -d artifacts/test-results ] || return 0
    find artifacts/test-results -name '*.trx' -exec cat {} + | awk '
        function attribute(name) {
            return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
        }
        /<UnitTestResult / {
            split(attribute("duration"), time, ":")
            seconds[attribute("testId")] += time[1] * 3600 + time[2] * 60 + time[3]
        }
        /<UnitTest / { test = attribute("id") }
        /<TestMethod / { class[test] = attribute("className") }
        END {
            for (test in seconds) total[class[test]] += seconds[test]
            for (name in total) printf "%5.0f s  %s\n", total[name], name
        }' | sort -rn | sed -n 1,10p
}

# Lets the reaper clean up, and waits for that. It removes the folder last.
clean_up() {
    unset "$mark" TMPDIR
    exec 9>&-
    for _ in {1..100}; do
        [ -d "$folder" ] || break
        sleep 0.1
    done
}

report() {
    local status=$? failed
    clean_up
    failed=$(count Failed)
    # Repeats the failures, because their own output may be thousands of lines above.
    { grep -E -A2 '^  Failed |^The test running when' "$logs/output" || true; } | cut -c1-300
    echo "== the slowest classes"
    slowest_classes
    echo "== times; the logs are in ${logs#"$PWD/"}"
    cat "$logs/times"
    printf '%5d s  in all\n' "$SECONDS"
    if [ "$status" -ne 0 ] && [ "$failed" -eq 0 ]; then failed=1; fi
    echo "$(count Passed) passed, $failed failed, $(count Skipped) skipped"
}

# lane MINUTES NAME: runs the tests with that trait. `dotnet test` would succeed if there were none.
lane() {
    local before projects
    # Starting a runner takes seconds, even for a project without such a test.
    projects=$(grep -rlF --include='*.cs' "Trait(\"Lane\", \"$2\")" tests | cut -d/ -f2 | sort -u | tr '\n' /)
    before=$(count Passed)
    step "$1" dotnet test AkkaRaft.sln -p:Lane="$2" -p:LaneProjects="/$projects" --no-build --logger trx
    [ "$(count Passed)" -gt "$before" ] || { echo "No test has run in the lane $2."; return 1; }
}
