# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: git cmake ninja
# tools/cmake/release.cmake, in a project that compiles nothing.
mkdir -p "$WORK/checkout"
cd "$WORK/checkout" || exit
cp "$TOP"/{.gitattributes,tools/cmake/release.cmake} .
# shellcheck disable=SC2016
echo '$Format:%H %ct$' > .git-archive-commit
[ ! -e "$TOP/.git" ] || cmp .git-archive-commit "$TOP/.git-archive-commit"
cat > CMakeLists.txt << 'END'
cmake_minimum_required(VERSION 3.20...4.4)
project(coracle VERSION 7.8.9 LANGUAGES NONE)
include(release.cmake)
file(WRITE ${PROJECT_BINARY_DIR}/result "${release_version} ${release_commit} ${release_date}")
END
export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE=2030-01-02T05:04:05+02:00
date=2030-01-02T03:04:05Z
commit() { git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m "$1"; }
configure() { cmake -G Ninja -S "$1" -B "$1/build" "${@:2}" > /dev/null && cat "$1/build/result"; }  # configure SOURCES OPTION...
git init -q
git add .
commit first
equal "a checkout" "$(configure .)" "7.8.9 $(git rev-parse HEAD) $date"
sleep 1  # for file systems with coarse times
commit second
ninja -C build
second=$(git rev-parse HEAD)
equal "after a commit" "$(cat build/result)" "7.8.9 $second $date"

git archive --prefix=archive/ HEAD | tar -xm
commit third
equal "an archive inside another repository" "$(configure archive)" "7.8.9 $second $date"

mkdir -p copy/build
cp CMakeLists.txt release.cmake .git-archive-commit copy
equal "a copy" "$(configure copy)" "7.8.9 unknown 1970-01-01T00:00:00Z"
equal options "$(configure copy -DCORACLE_VERSION=0.1.0 -DCORACLE_COMMIT=abc123 -DCORACLE_COMMIT_DATE=$date)" "0.1.0 abc123 $date"
equal "cached options" "$(configure copy)" "0.1.0 abc123 $date"
refuses "at most 14 characters" configure copy -DCORACLE_VERSION=1.2.3-candidate4
refuses "CORACLE_COMMIT_DATE must be a time" configure copy -DCORACLE_COMMIT_DATE=today
refuses "CORACLE_COMMIT must be a hexadecimal hash" configure copy -DCORACLE_COMMIT=main
refuses "CORACLE_VERSION must be a version" configure copy -DCORACLE_VERSION=latest
