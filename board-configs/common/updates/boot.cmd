# SPDX-License-Identifier: GPL-2.0-or-later
# Chooses a root slot, as /usr/lib/rauc/slot-state describes. It follows the board's boot.cmd, which sets board_args,
# root_prefix and start_kernel.
setenv start_slot '
  if test "${slot}" = A; then setenv number 2; else setenv number 3; fi;
  setenv slot_device ${devtype} ${devnum}:${number};
  setenv bootargs "${board_args} root=${root_prefix}${number} rootfstype=squashfs ro rootwait=30 panic=10 rauc.slot=${slot} ${mode}";
  echo "Starting slot ${slot} ${mode}";
  run start_kernel'

${devtype} dev ${devnum}
${devtype} read ${kernel_addr_r} 0x1000 1 && env import -t ${kernel_addr_r} 0x200 good fallback
${devtype} read ${kernel_addr_r} 0x1800 1 && env import -t ${kernel_addr_r} 0x200 trial attempts
if test "x${good}" != xA && test "x${good}" != xB; then
  setenv good A
  setenv fallback B
fi

setenv order ${good} ${fallback}
setenv attempts x${attempts}
if test "${attempts}" = xxxxxx; then
  setenv order ${fallback} ${good}
  setenv attempts x
fi

# A trial that cannot be cleared would be repeated for ever.
mw.b ${kernel_addr_r} 0 0x200
env export -t ${kernel_addr_r} attempts
${devtype} write ${kernel_addr_r} 0x1800 1 || setenv trial
if test "x${trial}" = xA || test "x${trial}" = xB; then
  setenv slot ${trial}
  setenv mode slot.trial
  run start_slot
fi

setenv mode
for candidate in ${order}; do
  setenv slot ${candidate}
  run start_slot
done
echo "No slot can be started"
sleep 10
reset
