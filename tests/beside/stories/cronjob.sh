# SPDX-License-Identifier: GPL-2.0-or-later
# Both sides must create their CronJobs in the same minute.
second=$(date +%-S)
[ "$second" -lt 10 ] || sleep $((60 - second))

for policy in Allow Forbid Replace; do
  object batch/v1 CronJob "${policy,}" "spec: {schedule: '* * * * *', concurrencyPolicy: $policy, successfulJobsHistoryLimit: 1, timeZone: Etc/UTC,
    jobTemplate: {metadata: {labels: {a: b}}, spec: {$(template "${policy,}" 'restartPolicy: Never')}}}"
done
sleep $((61 - $(date +%-S)))

sleep $((61 - $(date +%-S)))

does exit-0 -l 'app in (allow, forbid)'

kn create job by-hand --from cronjob/allow

kn delete jobs --all
