// SPDX-License-Identifier: GPL-2.0-or-later
// For each ConfigMap of the namespace a Secret of the same name and content, until a ConfigMap `last` appears. Ends with 1
// if a change came twice, out of order or not at all: the writer's counter rises by one with each of its changes.
import { setTimeout as pause } from 'node:timers/promises';

const k8s = await import(`${process.env.CLIENT_NODE}/dist/index.js`);
const namespace = process.env.NS;
const servers = process.env.SERVERS.split(' ').map((n) => {
  const config = new k8s.KubeConfig();
  config.loadFromDefault();
  const cluster = { ...config.getCurrentCluster(), server: process.env.FAMILY === '6' ? `https://[fd30::${n}]:6443` : `https://172.30.0.${n}:6443` };
  config.clusters = [cluster];
  return { watch: new k8s.Watch(config), core: config.makeApiClient(k8s.CoreV1Api) };
});
let turn = 0;
const faults = [];
let version = 0;
let counter = null;
let done = false;
let changes = 0;
let reconnects = 0;
const wanted = new Map();

// Any server will do; who cannot be reached is left for the next.
const ask = async (call) => {
  for (;;) {
    const answer = await call(servers[turn % servers.length].core).then((value) => ({ value }), (error) => ({ error }));
    if (!answer.error || (answer.error.code >= 400 && answer.error.code < 500)) return answer;
    turn += 1;
    await pause(20);
  }
};

const copy = async (name, value) => {
  const body = { metadata: { name }, stringData: { value } };
  const { error } = await ask((core) => core.createNamespacedSecret({ namespace, body }));
  if (error?.code === 409) await ask((core) => core.replaceNamespacedSecret({ name, namespace, body }));
  else if (error) faults.push(`copy ${name}: ${error}`);
};
const reconcile = async () => {
  for (;;) {
    const [first] = wanted;
    if (!first) {
      if (done) return;
      await pause(10);
      continue;
    }
    wanted.delete(first[0]);
    await copy(...first);
  }
};

const see = (type, map) => {
  if (type === 'BOOKMARK') return;
  if (type === 'ERROR') return void faults.push(`error event: ${JSON.stringify(map)}`);
  const { name, resourceVersion } = map.metadata;
  if (Number(resourceVersion) <= version) faults.push(`${name} ${resourceVersion} came after ${version}`);
  version = Number(resourceVersion);
  changes += 1;
  if (name === 'last') done = true;
  if (name === 'last' || name === 'kube-root-ca.crt') return;
  if (name === 'counter') {
    const value = Number(map.data.value);
    if (value !== (counter ?? -1) + 1) faults.push(`counter ${value} came after ${counter}`);
    counter = value;
  }
  wanted.set(name, map.data.value);
};

const path = `/api/v1/namespaces/${namespace}/configmaps`;
const { value: list } = await ask((core) => core.listNamespacedConfigMap({ namespace }));
version = Number(list.metadata.resourceVersion);
const working = reconcile();
console.log('watching');
while (!done) {
  await new Promise((resolve) => {
    servers[turn % servers.length].watch
      .watch(path, { resourceVersion: version, timeoutSeconds: 20 }, see, resolve)
      .then((request) => {
        const look = setInterval(() => done && request.abort(), 50);
        look.unref();
      });
  });
  turn += 1;
  reconnects += 1;
  await pause(20);
}
await working;
console.log(`${changes} changes, ${reconnects} connections, ${faults.length} faults`);
faults.slice(0, 10).forEach((fault) => console.log(fault));
process.exit(faults.length ? 1 : 0);
