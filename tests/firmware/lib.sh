# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by ../boot/run.sh for `make image-test IMAGE=DIRECTORY`: the cases run that image unchanged. A case with the line
# "# image has: FILE..." is skipped if the directory lacks one of those, and with "# root has: NAME" if the root file system does.
[[ ${IMAGE:-} != *disk.img ]] || IMAGE=$(dirname "$IMAGE")
[ -f "${IMAGE:-}/disk.img" ] || { echo "IMAGE must name a directory with a disk.img, such as Buildroot's output/images" >&2; exit 2; }
IMAGE=$(realpath "$IMAGE")
UPDATE_KEY_DIR=$(realpath -m "${UPDATE_KEY_DIR:-$IMAGE/../update-key}")

if [ -e "$IMAGE/board" ]; then  # from `make image`
  SYSTEM_FILES=(vmlinuz initrd root.squashfs) kind=$(cat "$IMAGE/board")
else
  kind=$(find "$IMAGE" -maxdepth 1 -regex '.*/b?z?Image' -printf %f -quit)
  SYSTEM_FILES=("$kind" rootfs.squashfs) VAR_LIB=/.system
  wait_until_healthy() { on "$1" "coracle health --wait --timeout ${PATIENCE}s"; }
fi
case $kind in
  Image | qemu-aarch64) ARCHITECTURE=arm64 DEBIAN_ARCH=arm64 EMULATOR=qemu-system-arm ;;
  zImage | qemu-armv7) ARCHITECTURE=arm DEBIAN_ARCH=armhf EMULATOR=qemu-system-arm ;;
  bzImage | qemu-x86_64) ARCHITECTURE=amd64 DEBIAN_ARCH=amd64 EMULATOR=qemu-system-x86 ;;
  *) echo "$IMAGE has none of the kernels Image, zImage and bzImage" >&2; exit 2 ;;
esac
export IMAGE UPDATE_KEY_DIR ARCHITECTURE
POD_FILES=$TOP/build/debian/firmware-tests-$DEBIAN_ARCH
FILES_URL=http://172.30.0.1:8000

obtain_parts() {
  "$TOP/tools/boot/deps.sh" $EMULATOR openssh-client curl
  "$TOP/tools/debian_unpack.sh" bookworm $DEBIAN_ARCH "$POD_FILES" busybox-static python3-grpcio python3-protobuf
  "$TOP/tools/boot/host_rauc.sh" --obtain
}

reason_to_skip() {
  local file
  for file in $(sed -n 's/^# image has: //p' "$1" | xargs); do
    if [ "$file" = key.pem ]; then
      [ -r "$UPDATE_KEY_DIR/$file" ] || { echo "needs the image's signing key in UPDATE_KEY_DIR"; return; }
    else
      [ -e "$IMAGE/$file" ] || { echo "the image has no $file"; return; }
    fi
  done
  file=$(sed -n 's/^# root has: //p' "$1")
  [ -z "$file" ] || unsquashfs -l "$IMAGE/${SYSTEM_FILES[-1]}" | grep "/$file\$" > /dev/null || { echo "the image has no $file"; return; }
  return 1
}

node_name() {  # node_name N: it depends on the image's host name
  [ -s "device-$1/name" ] || k get nodes -o wide | grep -wF "$(address_of "$1")" | cut -d' ' -f1 > "device-$1/name"
  grep . "device-$1/name"
}

flash() {  # flash N [DIRECTORY]: on a card of 4 GiB
  board flash "$1" "${2:-$IMAGE}" --size 4096
  address_of "$1" > "device-$1/address"
}

download() {  # download N FILE PATH: the device fetches the file of this case's directory
  local server status=0
  busybox httpd -f -p "${FILES_URL#*//}" &
  server=$!
  await curl -fsI --noproxy '*' "$FILES_URL/$2"
  on "$1" "wget -q -O $3 $FILES_URL/$2 && sync" || status=$?
  kill $server
  wait $server || true
  return $status
}

load_image() {  # load_image N [NAME]: BusyBox and $IMAGE_FILES, as coracle.local/NAME:1
  local name=${2:-demo}
  BUSYBOX=$POD_FILES/bin/busybox "$TOP/tools/demo_image.sh" "$name.tar" "coracle.local/$name:1"
  download "$1" "$name.tar" /var/lib/image.tar
  on "$1" 'coracle image load /var/lib/image.tar && rm /var/lib/image.tar'
}

start_board() {  # start_board: device 1, which is flashed
  power_on 1
  wait_until_healthy 1
  use_server 1
  load_image 1
}

boot_id() { on 1 'cat /proc/sys/kernel/random/boot_id'; }
has_rebooted() { on 1 "! grep -q $1 /proc/sys/kernel/random/boot_id" --timeout 60; }  # has_rebooted BOOT_ID
console_has() { grep -aqF "$1" device-1/console.log; }
host_key() { ssh-keyscan -T "$PATIENCE" -t ed25519 "$(address_of 1)" 2> /dev/null | grep AAAA; }
