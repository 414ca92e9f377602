// SPDX-License-Identifier: GPL-2.0-or-later
// Decides what each section shows, and how serious that is.
import {all, cluster, condition, isMetered, isReady, samples} from './cluster.js';

/** @typedef {import('./cluster.js').ApiObject} ApiObject */
/** @typedef {string | {text: string, level: number}} Cell */
/** @typedef {{title: string, summary: Cell, columns: string[], rows: Cell[][], kinds: string[]}} Section */

export const [OK, WARN, BAD] = [0, 1, 2];
const DAY = 86400;

/** @type {(level: number, text: string) => Cell} */
const cell = (level, text) => ({level, text});
/** @type {(object: ApiObject) => string} */
const nameOf = ({namespace, name}) => namespace ? `${namespace}/${name}` : name;
/** @type {(holder?: ApiObject) => string} */
const cause = holder => [holder?.reason, holder?.message].filter(Boolean).join(': ');
/** @type {(kind: string) => ApiObject[]} */
const sorted = kind => all(kind).sort((a, b) => nameOf(a.metadata).localeCompare(nameOf(b.metadata), 'en', {numeric: true}));
/** @type {(time: number) => number} */
const age = time => Date.now() / 1000 - time;

/** @type {(time: number) => string} */
function relative(time) {
  const span = Math.abs(age(time));
  if (!(span >= 60)) return span < 60 ? 'just now' : '';
  /** @type {[Intl.RelativeTimeFormatUnit, number][]} */
  const units = [['year', 365 * DAY], ['day', DAY], ['hour', 3600]];
  const [unit, size] = units.find(each => span >= 2 * each[1]) ?? ['minute', 60];
  return new Intl.RelativeTimeFormat('en').format(Math.round(-age(time) / size), unit);
}

/** @type {(node: ApiObject, types: RegExp) => ApiObject[]} */
const problems = (node, types) =>
  (node.status?.conditions ?? []).filter((/** @type {ApiObject} */ each) => each.status === 'True' && types.test(each.type));

/** @type {() => Section} */
function servers() {
  const members = samples(cluster.server, 'coracle_raft_member').map(each => each.labels);
  const hasQuorum = members.some(each => each.role === 'leader');
  const rows = members.map(({member, role}) => {
    const node = all('Node').find(each => each.metadata.name === member);
    const active = samples(cluster.server, 'coracle_raft_member_active').find(each => each.labels.member === member);
    if (role === 'leader' || active?.value) return [member, role, 'up'];
    if (!hasQuorum || (!active && !node)) return [member, role, 'unknown'];
    const isDown = active || (node && condition(node, 'Ready')?.status === 'Unknown') || cluster.nodes.get(member)?.error;
    return [member, role, isDown ? cell(BAD, 'down') : 'up'];
  });
  const voters = members.filter(each => each.role !== 'learner').length;
  let summary = hasQuorum ? `quorum holds; it needs ${(voters >> 1) + 1} of ${voters}` : cell(BAD, 'no quorum: nothing can change');
  if (samples(cluster.server, 'coracle_store_read_only')[0]?.value) summary = cell(BAD, 'the store is full, or its disk has failed');
  if (!members.length) summary = cell(WARN, 'this release does not report them');
  return {title: 'Servers', summary, columns: ['Name', 'Role', 'State'], rows, kinds: ['metrics']};
}

/** @type {() => Section} */
function backups() {
  /** @type {Cell[][]} */
  const rows = ['', 'upload_'].flatMap(kind => samples(cluster.server, `coracle_backup_${kind}last_success_timestamp_seconds`))
    .map(({labels, value}) => [labels.content ? `S3, ${labels.content}` : 'on the server', cell(age(value) > 8 * DAY ? WARN : OK, relative(value))]);
  for (const node of all('Node')) {
    for (const each of problems(node, /^Backup/)) rows.push([node.metadata.name, cell(BAD, cause(each))]);
  }
  const isNew = all('Node').every(node => age(Date.parse(node.metadata.creationTimestamp) / 1000) < DAY);
  const summary = rows.length ? '' : cell(isNew ? OK : WARN, 'this server has no scheduled backup yet');
  return {title: 'Backups', summary, columns: ['Where', 'Last'], rows, kinds: ['metrics']};
}

/** @type {() => Section} */
function certificates() {
  const metric = 'coracle_certificate_expiration_timestamp_seconds';
  const own = samples(cluster.server, metric);
  const rows = [
    own.filter(each => each.labels.certificate.endsWith('ca')).map(({value}) => ({name: 'CA', value})),
    own.filter(each => !each.labels.certificate.endsWith('ca')).map(({value}) => ({name: 'API server', value})),
    sorted('Node').flatMap(({metadata}) => samples(cluster.nodes.get(metadata.name), metric).map(({value}) => ({name: 'node ' + metadata.name, value}))),
  ].flatMap(group => group.sort((a, b) => a.value - b.value).slice(0, 1))
    .map(({name, value}) => [name, cell(age(value) > 0 ? BAD : age(value) > -7 * DAY ? WARN : OK, relative(value))]);
  return {title: 'Certificates', summary: 'the first to expire', columns: ['Of', 'Expires'], rows, kinds: ['metrics']};
}

/** @type {(node: ApiObject) => Cell} */
function nodeState(node) {
  if (!isReady(node)) return cell(BAD, 'NotReady: ' + (condition(node, 'Ready')?.message ?? 'no status yet'));
  const found = problems(node, /(Pressure|Unavailable|Degraded|Damaged|Ignored)$/);
  if (found.length) return cell(WARN, found.map(each => cause({...each, reason: each.type})).join('; '));
  if (cluster.nodes.get(node.metadata.name)?.error) return cell(WARN, 'cannot be reached');
  return node.spec?.unschedulable ? 'Ready, cordoned' : 'Ready';
}

/** @type {(node: ApiObject) => string} */
function nodeLink(node) {
  const {'coracle.io/instance-address': seen, 'coracle.io/pod-encryption': encryption} = node.metadata.annotations ?? {};
  const isDirect = !seen || node.status?.addresses?.some((/** @type {ApiObject} */ each) => each.address === seen && each.type !== 'ExternalIP');
  return [isDirect ? 'direct' : 'behind NAT', encryption?.startsWith('wireguard') && 'WireGuard', isMetered(node) && 'metered'].filter(Boolean).join(', ');
}

/** @type {() => Section} */
function nodes() {
  const rows = sorted('Node').map(node => {
    /** @type {(name: string) => number[]} */
    const values = name => isReady(node) ? samples(cluster.nodes.get(node.metadata.name), 'coracle_' + name).map(each => each.value) : [];
    const usage = ['memory', 'data_disk'].map(resource => {
      const [size] = values(resource + '_size_bytes');
      const percent = Math.round(100 - 100 * values(resource + '_available_bytes')[0] / size);
      const total = size < 2 ** 30 ? `${size >> 20} MiB` : `${(size / 2 ** 30).toFixed(1)} GiB`;
      return percent >= 0 ? cell(percent >= 90 ? WARN : OK, `${percent}% of ${total}`) : '';
    });
    const degrees = Math.round(Math.max(...values('temperature_celsius')));
    const version = (node.status?.nodeInfo?.kubeletVersion ?? '').replace(/.*\+coracle./, '');
    return [node.metadata.name, nodeState(node), version, nodeLink(node), ...usage, isFinite(degrees) ? cell(degrees >= 85 ? WARN : OK, `${degrees} °C`) : ''];
  });
  const summary = `${all('Node').filter(isReady).length} of ${rows.length} ready`;
  return {title: 'Nodes', summary, columns: ['Name', 'State', 'Version', 'Link', 'Memory', 'Disk', 'Temperature'], rows, kinds: ['Node']};
}

/** @type {(pod: ApiObject) => string} */
function whyNotReady(pod) {
  const {initContainerStatuses = [], containerStatuses = []} = pod.status;
  const stopped = [...initContainerStatuses, ...containerStatuses].find(each => each.state?.waiting || each.state?.terminated?.exitCode);
  return cause(pod.status) || cause(condition(pod, 'PodScheduled')) || cause(stopped?.state.waiting ?? stopped?.state.terminated) ||
    cause(condition(pod, 'Ready')) || 'its node does not report it';
}

/** @type {() => Section} */
function workloads() {
  /** @type {Cell[][]} */
  const rows = [];
  const kinds = ['Deployment', 'StatefulSet', 'DaemonSet'];
  for (const kind of kinds) {
    for (const each of sorted(kind)) {
      const wanted = each.spec.replicas ?? each.status?.desiredNumberScheduled;
      const ready = each.status?.readyReplicas ?? each.status?.numberReady ?? 0;
      const why = cause({reason: `${ready} of ${wanted} ready`, message: condition(each, 'ReplicaFailure')?.message});
      if (ready < wanted) rows.push([`${kind} ${nameOf(each.metadata)}`, '', cell(ready ? WARN : BAD, why)]);
    }
  }
  const pods = all('Pod').filter(pod => pod.status.phase !== 'Succeeded');
  for (const pod of pods.filter(each => !isReady(each))) rows.push(['Pod ' + nameOf(pod.metadata), pod.spec.nodeName ?? '', cell(WARN, whyNotReady(pod))]);
  const summary = `${pods.filter(isReady).length} of ${pods.length} Pods ready`;
  return {title: 'Workloads', summary, columns: ['Not ready', 'Node', 'Why'], rows, kinds: ['Pod', ...kinds]};
}

/** @type {(volume?: ApiObject) => ApiObject[]} */
function copiesOf(volume) {
  try {
    return JSON.parse(volume?.metadata.annotations['coracle.io/replication']).replicas.map((/** @type {ApiObject} */ each) => ({...each}));
  } catch {
    const hosts = volume?.spec.nodeAffinity?.required?.nodeSelectorTerms?.[0]?.matchExpressions?.[0]?.values ?? [];
    return hosts.map((/** @type {string} */ node) => ({node, current: true}));
  }
}

/** @type {() => Section} */
function volumes() {
  const byName = new Map(all('PersistentVolume').map(each => [each.metadata.name, each]));
  const down = new Set(all('Node').filter(node => !isReady(node)).map(node => node.metadata.name));
  const rows = sorted('PersistentVolumeClaim').map(claim => {
    const copies = copiesOf(byName.get(claim.spec.volumeName));
    const usable = copies.filter(each => each.current && !down.has(each.node)).length;
    const names = copies.map(each => each.node + (down.has(each.node) ? ' (not ready)' : each.current ? '' : ' (outdated)')).join(', ');
    const replicated = condition(claim, 'Replicated');
    const state = replicated?.status === 'False' ? cell(WARN, cause(replicated)) : cell(claim.status.phase === 'Lost' ? BAD : OK, replicated?.reason ?? claim.status.phase);
    return [nameOf(claim.metadata), claim.status.capacity?.storage ?? '', cell(usable === copies.length ? OK : usable ? WARN : BAD, names), state];
  });
  return {title: 'Volumes', summary: rows.length ? '' : 'no claims', columns: ['Claim', 'Size', 'Copies', 'State'], rows, kinds: ['PersistentVolumeClaim', 'PersistentVolume']};
}

/** @type {() => Section} */
function updates() {
  const rows = sorted('UpdatePlan').map(({metadata, status = {}}) =>
    [metadata.name, `${status.updated ?? 0} of ${status.nodes ?? 0}`, cell(status.phase === 'Stopped' ? BAD : OK, cause({...status, reason: status.phase}))]);
  return {title: 'Updates', summary: rows.length ? '' : 'no plans', columns: ['Plan', 'Updated', 'State'], rows, kinds: ['UpdatePlan']};
}

/** @type {() => Section} */
function warnings() {
  /** @type {(event: ApiObject) => number} */
  const time = event => Date.parse(event.series?.lastObservedTime ?? event.lastTimestamp ?? event.metadata.creationTimestamp) / 1000;
  const rows = all('Event').sort((a, b) => time(b) - time(a)).slice(0, 100)
    .map(event => [`${event.involvedObject?.kind ?? ''} ${nameOf(event.involvedObject ?? {}) ?? ''}`, relative(time(event)), cause(event)]);
  return {title: 'Warnings', summary: rows.length ? 'the most recent first' : 'none recently', columns: ['Object', 'When', 'Message'], rows, kinds: ['Event']};
}

export const sections = [servers, backups, certificates, nodes, workloads, volumes, updates, warnings];
