# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-armv7
# A cluster from this year, whose board then learns that it is 2041. Its renewed certificate is not valid yet for kubectl, so
# Pods come from a manifest that was applied before.
build_image qemu-armv7
board flash 1 qemu-armv7
power_on 1
wait_until_healthy 1
use_server 1
k apply -f - << 'END'
apiVersion: batch/v1
kind: CronJob
metadata: {name: clock}
spec:
  schedule: "* * * 6 *"
  timeZone: Europe/Berlin
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: main
            image: coracle.local/demo:1
            command: [sh, -c, 'date +%Y > /record/year']
            volumeMounts: [{name: record, mountPath: /record}]
          volumes: [{name: record, hostPath: {path: /var/lib/record, type: DirectoryOrCreate}}]
END
on 1 'date -s "2041-06-01 11:59:50" && /etc/init.d/S60coracle restart'
wait_until_healthy 1
await prints 2041 on 1 'cat /var/lib/record/year'
on 1 'coracle backup /var/lib/backup && coracle backup verify /var/lib/backup'
equal "the backup's year" "$(on 1 'date -r /var/lib/backup +%Y')" 2041

# The store's files now have dates beyond 32 bits.
on 1 '/etc/init.d/S60coracle restart'
wait_until_healthy 1
on 1 'coracle check | grep "^dates after 2038  *ok"'  # other probes may time out on a busy machine
