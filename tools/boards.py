#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What board-configs and rootfs-overlay name has to exist: the recipes know all libraries that CMakeLists.txt asks for and
find the sources and the kernel fragment; start scripts start what is installed; the sample configuration has real options;
each board is complete."""
import glob
import hashlib
import os
import re
import subprocess
import sys

BUILDROOT, YOCTO = "board-configs/buildroot", "board-configs/yocto"
# pkg-config's name -> Buildroot's and Yocto's, where they differ
BUILDROOT_NAMES = {"sqlite3": "sqlite", "yaml-0.1": "libyaml", "libnghttp2": "nghttp2", "libzstd": "zstd"}
YOCTO_NAMES = BUILDROOT_NAMES | {"sqlite3": "sqlite3"}
# The modules of the kernel options that can be one. Those of other NFT_ options are named after them.
KERNEL_MODULES = {"BRIDGE": "bridge", "IPV6": "ipv6", "NF_CONNTRACK": "nf-conntrack", "NF_CT_NETLINK": "nf-conntrack-netlink",
                  "NF_TABLES": "nf-tables", "NFT_NAT": "nf-nat nft-nat nft-chain-nat", "OVERLAY_FS": "overlay", "PACKET": "af-packet",
                  "NFT_REJECT": "nft-reject nft-reject-ipv4 nft-reject-ipv6", "TUN": "tun", "VETH": "veth", "VXLAN": "vxlan",
                  "WIREGUARD": "wireguard"}

findings = []


def expect(path, what, found, wanted):
    if found != wanted:
        findings.append(f"{path}: {what} is {found}, not {wanted}")


def need(path, what, is_there):
    if not is_there:
        findings.append(f"{path}: there is no {what}")


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def libraries(names):
    cmake = read("CMakeLists.txt")
    asked = re.findall(r"^pkg_check_modules\(\w+ REQUIRED IMPORTED_TARGET (\S+)\)", cmake, re.M)
    return sorted([names.get(name, name) for name in asked] + ["mbedtls"])


def make_variables(*names):
    """Reads the package as Buildroot's make would, with a stand-in for its own part."""
    stand_in = (f"BR2_EXTERNAL_CORACLE_PATH = {os.path.abspath(BUILDROOT)}\ndefine sep\n\n\nendef\n"
                "KCONFIG_ENABLE_OPT = $(1)\ncmake-package = made = yes\n"
                f"include {BUILDROOT}/external.mk\nall:\n" +
                "".join(f"\t@echo '{name}' $(strip $({name}))\n" for name in names))
    out = subprocess.run(["make", "-sf-"], input=stand_in, capture_output=True, text=True, check=True).stdout
    return {line.split()[0]: line.split()[1:] for line in out.splitlines()}


def check_buildroot():
    package = f"{BUILDROOT}/package/coracle"
    config = read(f"{package}/Config.in")
    selected = [name.lower() for name in re.findall(r"^\tselect BR2_PACKAGE_(\w+)$", config, re.M)]  # others: "# runtime"
    wanted = libraries(BUILDROOT_NAMES)
    expect(f"{package}/Config.in", "what is selected", selected, wanted)
    found = make_variables("CORACLE_DEPENDENCIES", "CORACLE_SITE", "CORACLE_KERNEL_OPTIONS", "made")
    expect(f"{package}/coracle.mk", "CORACLE_DEPENDENCIES", found["CORACLE_DEPENDENCIES"], ["host-pkgconf", *wanted])
    expect(f"{package}/coracle.mk", "CORACLE_SITE", found["CORACLE_SITE"], [os.getcwd()])
    expect(f"{package}/coracle.mk", "CORACLE_KERNEL_OPTIONS", found["CORACLE_KERNEL_OPTIONS"],
           re.findall(r"^(CONFIG_\w+)=y", read("board-configs/kernel/coracle.cfg"), re.M))
    expect(f"{package}/coracle.mk", "a package", found["made"], ["yes"])
    for source in re.findall(r'source "\$BR2_EXTERNAL_CORACLE_PATH/(.+)"', read(f"{BUILDROOT}/Config.in")):
        need(f"{BUILDROOT}/Config.in", source, os.path.exists(f"{BUILDROOT}/{source}"))


def layer_path(path: str) -> str:
    """The directory that a file of the layer names by ${THISDIR}."""
    [relative] = re.findall(r"\$\{THISDIR\}/([\w./]+)", read(path))
    return os.path.abspath(f"{os.path.dirname(path)}/{relative}")


def check_yocto_kernel(recipe: str) -> None:
    kernel = f"{YOCTO}/recipes-kernel/linux/linux-coracle.inc"
    expect(kernel, "what is appended last", re.findall(r"d\.appendVar\('(\w+)', ' (.+)'\)", read(kernel)),
           [("SRC_URI", "file://coracle-cni.cfg"), ("KERNEL_FEATURES", "coracle-cni.cfg"),
            ("SRC_URI", "file://coracle-replication.cfg"), ("KERNEL_FEATURES", "coracle-replication.cfg"),
            ("SRC_URI", "file://coracle.cfg"), ("KERNEL_FEATURES", "coracle.cfg")])
    recommended = re.findall(r"kernel-module-([\w-]+)", read(recipe))
    for symbol in re.findall(r"^CONFIG_(\w+)=y", read(f"{layer_path(kernel)}/coracle.cfg"), re.M):
        default = symbol.lower().replace("_", "-") if symbol.startswith("NFT_") else ""
        for module in KERNEL_MODULES.get(symbol, default).split():
            need(recipe, f"recommendation of kernel-module-{module}", module in recommended)


def check_yocto_files(recipe: str) -> None:
    """A file that is installed but not packaged fails the build."""
    [files] = re.findall(r'^FILES:\S+ \+= "(.*)"', read(recipe), re.M)
    packaged = ("/etc/", "/usr/bin/", "/usr/share/coracle/", *files.replace("${nonarch_libdir}", "/usr/lib").split())
    for path in filter(os.path.isfile, glob.glob("rootfs-overlay/**", recursive=True)):
        need(recipe, f"entry in FILES for {path}", path.removeprefix("rootfs-overlay").startswith(packaged))


def check_yocto():
    recipe = f"{YOCTO}/recipes-coracle/coracle/coracle_git.bb"
    text = read(recipe)
    expect(recipe, "DEPENDS", re.search(r'^DEPENDS = "(.*)"', text, re.M)[1].split(), libraries(YOCTO_NAMES))
    source = f"{os.path.dirname(recipe)}/coracle-source.inc"
    expect(source, "CORACLE_CHECKOUT", layer_path(source), os.getcwd())
    need("CMakeLists.txt", "version for the recipes", re.search(r"^project\(coracle VERSION [\d.]+ ", read("CMakeLists.txt"), re.M))
    for append in glob.glob(f"{YOCTO}/**/*.bbappend", recursive=True):
        gate = re.fullmatch(r"#.*\nrequire \$\{@'(.+?)' if d.getVar\('CORACLE_ENABLED'\) == '1' else ''}\n", read(append))
        need(append, "single require that depends on CORACLE_ENABLED", gate and os.path.exists(f"{os.path.dirname(append)}/{gate[1]}"))
    check_yocto_kernel(recipe)
    check_yocto_files(recipe)
    for service in re.findall(r'^SYSTEMD_SERVICE.* = "(.+)"', text, re.M):
        need(recipe, service, os.path.exists(f"rootfs-overlay/usr/lib/systemd/system/{service}"))
    for script in re.findall(r"init\.d/(S\w+)", text):
        need(recipe, script, os.path.exists(f"rootfs-overlay/etc/init.d/{script}"))


def check_license() -> None:
    text = read("LICENSE").encode()
    hashes = f"{BUILDROOT}/package/coracle/coracle.hash"
    expect(hashes, "the checksum of LICENSE", re.findall(r"^sha256  (\w+)  LICENSE$", read(hashes), re.M),
           [hashlib.sha256(text).hexdigest()])
    for recipe in glob.glob(f"{YOCTO}/recipes-coracle/coracle/*.bb"):
        expect(recipe, "the checksum of LICENSE", re.findall(r"file://LICENSE;md5=(\w+)", read(recipe)), [hashlib.md5(text).hexdigest()])


def check_runtime_needs() -> None:
    """What no build misses: without libcap and libseccomp, for example, crun builds and isolates nothing."""
    config = f"{BUILDROOT}/package/coracle/Config.in"
    selected = re.findall(r"^\tselect BR2_(\w+) # runtime", read(config), re.M)
    for symbol in ("PACKAGE_CA_CERTIFICATES", "PACKAGE_CRUN", "PACKAGE_LIBCAP", "PACKAGE_LIBSECCOMP", "TARGET_TZ_INFO"):
        need(config, f"select of {symbol}", symbol in selected)
    [recipe] = glob.glob(f"{YOCTO}/recipes-coracle/coracle/*.bb")
    expect(recipe, "RDEPENDS", re.findall(r'^RDEPENDS:\S+ = "(.*)"', read(recipe), re.M), ["ca-certificates crun tzdata"])
    expect(recipe, "REQUIRED_DISTRO_FEATURES", re.findall(r'^REQUIRED_DISTRO_FEATURES = "(.*)"', read(recipe), re.M), ["seccomp"])
    shim = sorted(set(re.findall(r"^#(?:el)?if defined\(__(\w+)__\)", read("port/linux/shim/syscall.h"), re.M)))
    defaults = "".join(re.findall(r"^\tdefault y if (.*\n)", read(config), re.M))
    expect(config, "the list of architectures", sorted(re.findall(r"BR2_([a-z]\w+)", defaults)), shim)
    hosts = re.findall(r'^COMPATIBLE_HOST = "\((.*?)\)', read(recipe), re.M)
    expect(recipe, "the list of architectures", sorted("|".join(hosts).split("|")), shim)


def option_names() -> set[str]:
    return set(re.findall(r'OptionRow\("([a-z-]+)"', read("src/config/option_table.cc")))


def check_board(board: str) -> None:
    folder = f"board-configs/{board}"
    defconfig = f"{folder}/defconfig"
    settings = dict(re.findall(r'^(BR2_\w+)="?(.*?)"?$', read(defconfig), re.M))
    link = f"{BUILDROOT}/configs/coracle_{board.replace('-', '_')}_defconfig"
    expect(link, "the target", os.path.realpath(link), os.path.realpath(defconfig))
    for symbol, value in {"BR2_PACKAGE_CORACLE": "y", "BR2_CORACLE_AB_UPDATES": "y", "BR2_ROOTFS_POST_SCRIPT_ARGS": board}.items():
        expect(defconfig, symbol, settings.get(symbol), value)
    paths = re.findall(r"\$\(BR2_EXTERNAL_CORACLE_PATH\)/\.\./([^ \"]+)", read(defconfig))
    for path in paths:
        need(defconfig, path, os.path.exists(f"board-configs/{path}"))
    need(defconfig, "use of the board's kernel fragment", f"{board}/linux.fragment" in paths)
    kernel = (f"linux-{settings['BR2_LINUX_KERNEL_CUSTOM_VERSION_VALUE']}.tar.xz" if "BR2_LINUX_KERNEL_CUSTOM_VERSION" in settings
              else os.path.basename(settings["BR2_LINUX_KERNEL_CUSTOM_TARBALL_LOCATION"]))
    need(defconfig, f"checksum of {kernel}", kernel in read("board-configs/common/patches/linux/linux.hash").split())
    need(folder, "updates/genimage.cfg", os.path.exists(f"{folder}/updates/genimage.cfg"))
    for option in re.findall(r"^([^#\s:]+):", read(f"{folder}/config.yaml"), re.M):
        need(f"{folder}/config.yaml", f"option {option}", option in option_names())
    need("docs/boards.md", f"row for {board}", f"\n| `{board}` |" in read("docs/boards.md"))


def check_overlay():
    options = option_names()
    sample = "rootfs-overlay/etc/coracle/config.yaml"
    for option in re.findall(r"^# ([a-z-]+):", read(sample), re.M):
        need(sample, f"option {option}", option in options)
    for folder, _, names in os.walk("rootfs-overlay"):
        for name in names:
            path = f"{folder}/{name}"
            if folder.endswith("init.d"):
                need(path, "right to run it", os.access(path, os.X_OK))
                subprocess.run(["sh", "-n", path], check=True)


os.chdir(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
check_buildroot()
check_yocto()
check_license()
check_runtime_needs()
for board_defconfig in sorted(glob.glob("board-configs/*/defconfig")):
    check_board(board_defconfig.split("/")[1])
check_overlay()
print("\n".join(findings) or "boards: recipes, boards and overlay fit the sources")
sys.exit(bool(findings))
