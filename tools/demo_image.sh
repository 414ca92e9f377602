#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Makes a docker-archive of one layer with Debian's static busybox: $1 = tar to write, $2 = image name.
# For another architecture, BUSYBOX names its static busybox and ARCHITECTURE its name in an image, such as arm64.
# IMAGE_PROGRAM names a program of this machine, which is added with its libraries and becomes the entry point.
# IMAGE_FILES names a directory whose files are added.
set -eu
out=$1
name=${2:-coracle.local/demo:1}
[ -s "$out" ] && exit 0
busybox=$(command -v busybox)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/root/bin" "$work/root/www" "$work/root/tmp" "$work/root/etc" "$work/image"
chmod 1777 "$work/root/tmp"
cp "${BUSYBOX:-$busybox}" "$work/root/bin/busybox"
for applet in $("$busybox" --list); do
  [ "$applet" = busybox ] || ln -s busybox "$work/root/bin/$applet"
done
printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n' > "$work/root/etc/passwd"
printf 'root:x:0:\nnogroup:x:65534:\n' > "$work/root/etc/group"
start='"Cmd":["sh"]'
if [ -n "${IMAGE_PROGRAM:-}" ]; then
  cp "$IMAGE_PROGRAM" "$work/root/bin/"
  { ldd "$IMAGE_PROGRAM"; readelf -l "$IMAGE_PROGRAM"; } 2> /dev/null | grep -o '/[^] ]*' | sort -u | xargs -r cp -L --parents -t "$work/root"
  start="\"Entrypoint\":[\"/bin/${IMAGE_PROGRAM##*/}\"]"
fi
[ -z "${IMAGE_FILES:-}" ] || cp -a -n "$IMAGE_FILES/." "$work/root"
tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$work/root" -cf "$work/image/layer.tar" .
diff=$(sha256sum "$work/image/layer.tar" | cut -d' ' -f1)
case "$(uname -m)" in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; armv7*) arch=arm ;; *) arch=$(uname -m) ;; esac
cat > "$work/image/config.json" <<EOT
{"architecture":"${ARCHITECTURE:-$arch}","os":"linux","config":{"Env":["PATH=/bin"],$start},"rootfs":{"type":"layers","diff_ids":["sha256:$diff"]}}
EOT
printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' "$name" > "$work/image/manifest.json"
tar -C "$work/image" -cf "$out.part" manifest.json config.json layer.tar
mv "$out.part" "$out"
