// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the sections. The cluster's strings only ever become text nodes.
import {cluster, followCluster} from './cluster.js';
import {BAD, OK, WARN, sections} from './sections.js';

/** @typedef {import('./sections.js').Cell} Cell */
/** @typedef {import('./sections.js').Section} Section */

const CLASSES = ['ok', 'warn', 'bad'];
const ROWS_SHOWN = 8;
const TEXT_SHOWN = 300;
const [header, verdict, detail, main] = document.querySelectorAll('header, h1, header p, main');
/** @type {Set<string>} */
const expanded = new Set();

/** @type {(cells: Cell[]) => number} */
const levelOf = cells => cells.reduce((worst, cell) => Math.max(worst, typeof cell === 'string' ? OK : cell.level), OK);

/** @type {(parent: Element, tag: string, cell?: Cell) => HTMLElement} */
function append(parent, tag, cell = '') {
  const element = parent.appendChild(document.createElement(tag));
  // Control and formatting characters could reorder or hide text.
  const text = String(typeof cell === 'string' ? cell : cell.text).replace(/[\p{Cc}\p{Cf}]/gu, ' ');
  element.textContent = text.length > TEXT_SHOWN ? text.slice(0, TEXT_SHOWN) + '…' : text;
  if (levelOf([cell])) element.className = CLASSES[levelOf([cell])];
  if (tag === 'td' && text.length <= 22) element.classList.add('short');
  return element;
}

/** @type {(parent: Element, section: Section) => void} */
function appendTable(parent, {title, columns, rows}) {
  const table = append(parent, 'table');
  const head = append(append(table, 'thead'), 'tr');
  for (const column of columns) append(head, 'th', column);
  const body = append(table, 'tbody');
  rows.sort((a, b) => levelOf(b) - levelOf(a));
  for (const row of expanded.has(title) ? rows : rows.slice(0, ROWS_SHOWN)) {
    const line = append(body, 'tr');
    for (const [at, cell] of row.entries()) append(line, 'td', cell).dataset.column = columns[at];
  }
  if (rows.length <= ROWS_SHOWN) return;
  append(parent, 'button', expanded.has(title) ? 'Show fewer' : `Show all ${rows.length}`).onclick = () => {
    if (!expanded.delete(title)) expanded.add(title);
    draw();
  };
}

/** @type {(describe: () => Section, at: number) => {text: string, level: number, isUnknown: boolean}} */
function drawSection(describe, at) {
  /** @type {Section} */
  let section;
  try {
    section = describe();
  } catch (error) {  // One malformed object must not freeze the page.
    section = {title: describe.name, summary: {level: WARN, text: String(error)}, columns: [], rows: [], kinds: []};
  }
  const unread = section.kinds.map(kind => (cluster.lists[kind] ?? cluster.server).error).find(Boolean);
  const summary = unread ? {level: WARN, text: unread} : section.summary;
  const level = levelOf([summary, ...section.rows.flat()]);
  const element = Object.assign(document.createElement('section'), {id: describe.name, className: CLASSES[level]});
  append(element, 'h2', section.title);
  append(element, 'p', summary);
  if (section.rows.length) appendTable(element, section);
  const old = main.children[at] ?? append(main, 'section');
  if (!old.isEqualNode(element)) {
    const hasFocus = old.contains(document.activeElement);
    old.replaceWith(element);
    if (hasFocus) element.querySelector('button')?.focus({preventScroll: true});
  }
  return {text: section.title, level, isUnknown: Boolean(unread) && !levelOf(section.rows.flat())};
}

/** @type {() => void} */
function draw() {
  if (!cluster.isLoaded && !cluster.outage) return;
  const unwell = cluster.isLoaded ? sections.map(drawSection).filter(each => each.level) : [];
  const level = cluster.outage ? BAD : levelOf(unwell);
  let text = ['The site is healthy', 'The site needs attention', 'The site has failures'][level];
  if (level && unwell.every(each => each.isUnknown)) text = 'Parts of the site cannot be read';
  if (cluster.outage) text = 'The cluster cannot be read';
  header.className = CLASSES[level];
  main.className = cluster.outage ? 'stale' : '';
  if (verdict.textContent !== text) verdict.textContent = text;
  detail.textContent = cluster.outage || (level ? 'See ' + unwell.map(each => each.text).join(', ') : 'This page updates by itself.');
  document.title = document.hidden ? 'Coracle' : `${text} – Coracle`;
}

followCluster();
setInterval(draw, 1000);
