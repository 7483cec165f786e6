#!/bin/sh
# Cleans up after a test runner, however it ends. Linux only.
#
#   reaper.sh MARK FOLDER
#
# The runner holds the other end of standard input, which the kernel closes when it dies. This script then kills each process that has the
# variable MARK in its environment, and removes FOLDER with the disks that are mounted in it.
set -u
mark=$1
folder=$2

marked() { grep -lsz "^$mark=" /proc/[0-9]*/environ | cut -d/ -f3; }
children_of() { grep -ls "^PPid:[[:space:]]*$1\$" /proc/[0-9]*/status | cut -d/ -f3; }

# The workers of PostgreSQL and Chromium overwrite their environment, so they are found through their parents. A stopped parent cannot
# start new ones.
kill_tree() {
    kill -STOP "$1" || return 0
    for child in $(children_of "$1"); do
        kill_tree "$child"
    done
    kill -KILL "$1"
}

reap() {
    cat >/dev/null

    for _ in $(seq 50); do
        remaining=$(marked)
        [ -n "$remaining" ] || break
        for process in $remaining; do
            kill_tree "$process"
        done
        sleep 0.1
    done

    cut -d' ' -f2 /proc/mounts | grep -F "$folder/" | xargs -r umount --lazy
    rm -rf "$folder"
}

# Wait in the background, outside the runner's process tree: VSTest kills that tree when a test hangs. Close the runner's output,
# because its reader waits for EOF. A background job loses standard input unless it gets a copy.
exec 3<&0
reap <&3 >/dev/null 2>&1 &
