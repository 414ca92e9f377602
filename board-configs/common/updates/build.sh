# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# The steps of post-build.sh and post-image.sh that set up RAUC. The caller sets common and board to those directories.
# shellcheck disable=SC2154

# Sets keys to the directory of key.pem and cert.pem.
find_signing_key() {
	keys=$(sed -n 's/^BR2_CORACLE_UPDATE_KEY_DIR="\(.*\)"$/\1/p' "$BR2_CONFIG")
	if [ -z "$keys" ]; then
		keys=$BASE_DIR/update-key
		[ -e "$keys" ] || create_signing_key
	fi
	[ -r "$keys/key.pem" ] && [ -r "$keys/cert.pem" ] && return
	echo "$keys must hold key.pem and cert.pem; see BR2_CORACLE_UPDATE_KEY_DIR" >&2
	exit 1
}

create_signing_key() {
	install -d -m 0700 "$keys.new"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj "/CN=Coracle updates" \
		-keyout "$keys.new/key.pem" -out "$keys.new/cert.pem"
	mv "$keys.new" "$keys"
	echo "Created the signing key in $keys. Keep it: devices with this image accept no other."
}

# configure_rauc TARGET_DIR
configure_rauc() {
	find_signing_key
	install -D -m 0644 "$keys/cert.pem" "$1/etc/rauc/keyring.pem"
	sed -i "s/@BOARD@/${board##*/}/" "$1/etc/rauc/system.conf"
	install -d "$1/var/lib/rauc"
}

# write_boot_files BINARIES_DIR SCRATCH
write_boot_files() {
	if [ -e "$board/updates/boot.cmd" ]; then
		cat "$board/updates/boot.cmd" "$common/updates/boot.cmd" > "$2/boot.cmd"
		mkimage -A arm -T script -C none -d "$2/boot.cmd" "$1/boot.scr" > /dev/null
	else
		cat "$board/updates/grub.cfg" "$common/updates/grub.cfg" > "$1/grub.cfg"
		for file in "$BUILD_DIR"/grub2-*/build-i386-pc/grub-core/boot.img; do
			[ ! -e "$file" ] || cp "$file" "$1"
		done
	fi
	truncate -s 4M "$2/state"
	SLOT_DISK=$2/state SLOT_BOOT=$2 "$common/services/usr/lib/rauc/slot-state" initialize
	dd if="$2/state" of="$1/slots-good.bin" skip=4096 count=1 status=none
	dd if="$2/state" of="$1/slots-trial.bin" skip=6144 count=1 status=none
}

# write_bundle BINARIES_DIR SCRATCH
write_bundle() {
	find_signing_key
	mkdir "$2/bundle"
	cp "$1/rootfs.squashfs" "$2/bundle/root.img"
	cat > "$2/bundle/manifest.raucm" <<- END
		[update]
		$(grep '^compatible=' "$TARGET_DIR/etc/rauc/system.conf")
		version=$CORACLE_VERSION
		[bundle]
		format=verity
		[image.root]
		filename=root.img
	END
	rm -f "$1/update.raucb"
	rauc bundle --cert "$keys/cert.pem" --key "$keys/key.pem" "$2/bundle" "$1/update.raucb"
}
