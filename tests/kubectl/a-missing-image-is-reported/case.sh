# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
kn run lost --image=nowhere.example/none:1
eventually_equal 20 True sh -c "'$KUBECTL' -n $NS get pod lost -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}' | grep -qE 'ErrImagePull|ImagePullBackOff' && echo True"
eventually 20 sh -c "'$KUBECTL' -n $NS get events --field-selector involvedObject.name=lost | grep -q Failed"
kn run never --image=nowhere.example/none:1 --image-pull-policy=Never
eventually_equal 20 ErrImageNeverPull kn get pod never -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
# The right name is tried although the wrong one is in back-off. That it does not wait is a unit test of the node.
eventually_equal 10 ImagePullBackOff kn get pod lost -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
kn patch pod lost -p '{"spec":{"containers":[{"name":"lost","image":"coracle.local/demo:1"}]}}'
eventually 20 sh -c "'$KUBECTL' -n $NS get events --field-selector involvedObject.name=lost,reason=Started | grep -q Started"
kn delete pod lost never --grace-period=0 --force
