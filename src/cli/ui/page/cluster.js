// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a copy of the cluster's objects and metrics current, while the page is visible.

/** @typedef {Record<string, any>} ApiObject */
/** @typedef {{name: string, labels: Record<string, string>, value: number}} Sample */
/** @typedef {{samples: Sample[], error: string, due: number}} Metrics */
/** @typedef {{path: string, items: Map<string, ApiObject>, version: string, error: string}} List */

/** @type {(path: string) => List} */
const list = path => ({path, items: new Map(), version: '', error: ''});

export const cluster = {
  /** @type {Record<string, List>} */
  lists: {
    Node: list('/api/v1/nodes'),
    Pod: list('/api/v1/pods'),
    Event: list('/api/v1/events'),
    PersistentVolumeClaim: list('/api/v1/persistentvolumeclaims'),
    PersistentVolume: list('/api/v1/persistentvolumes'),
    Deployment: list('/apis/apps/v1/deployments'),
    StatefulSet: list('/apis/apps/v1/statefulsets'),
    DaemonSet: list('/apis/apps/v1/daemonsets'),
    UpdatePlan: list('/apis/coracle.io/v1/updateplans'),
  },
  /** @type {Metrics} */
  server: {samples: [], error: '', due: 0},
  /** @type {Map<string, Metrics>} */
  nodes: new Map(),
  isLoaded: false,
  outage: '',
};

/** @type {(kind: string) => ApiObject[]} */
export const all = kind => [...cluster.lists[kind].items.values()];
/** @type {(object: ApiObject, type: string) => ApiObject | undefined} */
export const condition = (object, type) => object.status?.conditions?.find((/** @type {ApiObject} */ each) => each.type === type);
/** @type {(object: ApiObject) => boolean} */
export const isReady = object => condition(object, 'Ready')?.status === 'True';
/** @type {(node: ApiObject) => boolean} */
export const isMetered = node => node.metadata.annotations?.['coracle.io/heartbeat-seconds'] > 60;
/** @type {(metrics: Metrics | undefined, name: string) => Sample[]} */
export const samples = (metrics, name) => metrics?.samples.filter(sample => sample.name === name) ?? [];

/** @type {(path: string, seconds: number) => Promise<{status: number, text: string, error: string}>} */
async function get(path, seconds) {
  let status = 0;
  let text = '';
  try {
    const response = await fetch('get' + path, {signal: AbortSignal.timeout(seconds * 1000)});
    text = await response.text();
    status = response.status;
    return {status, text, error: response.ok ? '' : String(JSON.parse(text).message)};
  } catch (error) {
    return {status, text: '', error: text || (error instanceof TypeError ? '`coracle ui` has ended' : 'no response')};
  }
}

/** @type {(text: string) => Sample[]} */
function parseMetrics(text) {
  return [...text.matchAll(/^(coracle_\w+)(\{.{0,400}\})? (\S+)$/gm)].slice(0, 2000).map(([, name, labels = '', value]) => ({
    name, labels: Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map(pair => pair.slice(1))), value: Number(value),
  }));
}

let watching = new AbortController();

/** @type {(source: List) => Promise<void>} */
async function readList(source) {
  const {status, text, error} = await get(source.path, 60);
  source.error = status === 404 ? '' : error;  // An older release lacks this kind.
  if (error) return;
  const {items, metadata} = JSON.parse(text);
  source.items = new Map(items.map((/** @type {ApiObject} */ item) => [item.metadata.uid, item]));
  source.version = metadata.resourceVersion;
}

/** @type {(event: ApiObject) => void} */
function applyEvent({type, object, code = object?.code}) {
  const source = cluster.lists[object?.kind];
  if (!source) {
    if (code !== 503 && code !== 429) for (const each of Object.values(cluster.lists)) each.version = '';
    throw new Error('the watch has failed');
  }
  source.version = object.metadata.resourceVersion;
  if (type === 'DELETED') source.items.delete(object.metadata.uid);
  else source.items.set(object.metadata.uid, object);
}

/** @type {() => Promise<void>} */
async function watchLists() {
  const sources = Object.values(cluster.lists);
  for (const source of sources) if (!source.version && !cluster.outage) await readList(source);
  cluster.isLoaded ||= !cluster.outage;
  const versions = sources.filter(each => each.version).map(each => [each.path, each.version]);
  const own = watching = new AbortController();
  if (versions.length < sources.length) setTimeout(() => own.abort(), 30000);
  try {
    const response = await fetch('watch?' + new URLSearchParams(versions), {signal: own.signal});
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = '', piece; (piece = await reader?.read())?.value;) {
      const lines = (rest + piece.value).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) applyEvent(JSON.parse(line));
    }
  } finally {
    own.abort();
  }
}

// A watch on a server that has lost power never ends, so it is begun again when that may be so.
/** @type {() => Promise<void>} */
async function readServerMetrics() {
  const {status, text, error} = await get('/metrics', 8);
  const identity = text.match(/^(process_start_time_seconds|coracle_raft_term) .*/gm)?.join();
  cluster.outage = status === 403 && text ? '' : error;
  if (cluster.outage || (serverIdentity && identity !== serverIdentity)) watching.abort();
  serverIdentity = identity;
  if (!cluster.outage) cluster.server = {samples: parseMetrics(text), error, due: 0};
}
/** @type {string | undefined} */
let serverIdentity;

/** @type {() => Promise<void>} */
async function readNodeMetrics() {
  while (!document.hidden && !cluster.outage) {
    /** @type {(node: ApiObject) => number} */
    const due = node => cluster.nodes.get(node.metadata.name)?.due ?? 0;
    const [node] = all('Node').filter(each => isReady(each) && due(each) <= Date.now()).sort((a, b) => due(a) - due(b));
    if (!node) return;
    const name = node.metadata.name;
    const isServer = samples(cluster.server, 'coracle_raft_member').some(each => each.labels.member === name);
    const metrics = {samples: [], error: '', ...cluster.nodes.get(name), due: Infinity};
    cluster.nodes.set(name, metrics);
    const {status, text, error} = await get(`/api/v1/nodes/${name}/proxy/metrics`, 15);
    const seconds = isMetered(node) ? 900 : isServer || error ? 10 : 60;
    cluster.nodes.set(name, {samples: parseMetrics(text), error: status === 403 ? '' : error, due: Date.now() + seconds * 1000});
  }
}

/** @type {(step: () => Promise<void>, seconds: number) => Promise<void>} */
async function repeat(step, seconds) {
  for (;;) {
    if (!document.hidden) await step().catch(error => console.debug(error));
    await new Promise(resolve => setTimeout(resolve, seconds * 1000));
  }
}

/** @type {() => Promise<void>} */
export async function followCluster() {
  document.addEventListener('visibilitychange', () => watching.abort());
  await readServerMetrics();
  repeat(readServerMetrics, 5);
  repeat(watchLists, 2);
  for (let readers = 0; readers < 3; readers++) repeat(readNodeMetrics, 1);
}
