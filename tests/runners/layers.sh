# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# Sourced by run.sh: tools/layers.py on a small tree, which each test breaks in one way.

check_layers() {  # check_layers FILE LINE: appends the line to that file below src
  local tree=$WORK/layers folder
  rm -rf "$tree"
  for folder in base json image/api image/node storage/node/{csi,volumes}; do
    mkdir -p "$tree/src/$folder"
    touch "$tree/src/$folder/a.h" "$tree/src/${folder%%/*}/README.md"
  done
  printf '%s\n' base: json: image/api: 'image/node: json' 'storage/node: image/api' > "$tree/src/layers.txt"
  echo '#include "storage/node/volumes/a.h"' > "$tree/src/storage/node/csi/a.h"
  echo "$2" >> "$tree/src/$1"
  "$TOP/tools/layers.py" "$tree"
}
# layers_refuses MESSAGE FILE LINE
layers_refuses() { passes "$(declare -f check_layers); refuses ${1@Q} check_layers ${2@Q} ${3@Q}"; }

passes "$(declare -f check_layers); check_layers storage/node/volumes/a.h '#include \"image/api/a.h\"'"
layers_refuses "folders include each other in a cycle" storage/node/volumes/a.h '#include "storage/node/csi/a.h"'
layers_refuses "storage/node must not include it" storage/node/volumes/a.h '#include "json/a.h"'
layers_refuses "storage/node must not include it" storage/node/volumes/a.h '#include "image/node/a.h"'
layers_refuses "a feature may use only the api of another" layers.txt '  image/node'
layers_refuses "which is not in an earlier row" layers.txt '  storage/node'
