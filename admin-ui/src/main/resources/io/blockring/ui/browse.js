// Volumes, directories and files; how much of each is resident; starting warm-ups.

import { h, keyed, meter, pill, table, text } from './dom.js';
import { ago, bytes, clusterTime, counted, exact, names, percent } from './format.js';
import { get, query } from './api.js';
import { card, isRunning, startWarmup } from './warmups.js';

const PAGE = 100;
// A browser has six connections to a node, and the live stats need four.
const MAX_CONCURRENT = 2;
const REFRESH = 10000;
const SHOWN_WARMUPS = 3;

const columns = detail => [
  { name: 'Name' }, { name: 'Size', class: 'number' }, { name: 'Resident', class: 'wide' }, { name: detail, class: 'minor' },
  { name: 'Actions', class: 'actions' },
];

// Asks for the residency of rows as they come into sight, a few at a time.
function residencies() {
  let abort = new AbortController();
  let waiting = [];
  let running = 0;
  const watcher = new IntersectionObserver(entries => {
    for (const entry of entries) {
      if (!entry.isIntersecting) continue;
      watcher.unobserve(entry.target);
      if (!waiting.includes(entry.target.row)) waiting.push(entry.target.row);
    }
    next();
  });

  async function next() {
    while (running < MAX_CONCURRENT && waiting.length) {
      const row = waiting.shift();
      const signal = abort.signal;
      running++;
      // One request of a row follows the other, so that an old answer never replaces a newer one.
      row.loading = Promise.resolve(row.loading).then(() => row.load(signal))
        .catch(problem => { if (!signal.aborted) row.fail(problem); })
        .finally(() => {
          running--;
          next();
        });
    }
  }

  return {
    watch(row) {
      row.element.row = row;
      watcher.observe(row.element);
    },
    reset() {
      abort.abort();
      abort = new AbortController();
      waiting = [];
      watcher.disconnect();
    },
  };
}

// A bucket allows the key a//b, whose second directory has no name.
const NO_NAME = '(no name)';
const nameOf = path => path.replace(/\/$/, '').split('/').pop() || NO_NAME;

const address = (path, after) =>
  '#/browse' + path.split('/').map(encodeURIComponent).join('/') + (after ? '?after=' + encodeURIComponent(after) : '');

const touches = ({ set }, path) => set.paths.some(warmed => warmed.startsWith(path) || path.startsWith(warmed));

const silence = ({ unanswered }) => (unanswered.length ? '; no answer from ' + names(unanswered.map(one => one.node)) : '');

// The size and the resident part of a path: exact for a file, an estimate for a directory.
function gauge(path, sizeBytes) {
  const bar = meter('Resident part of ' + nameOf(path));
  const note = h('span', { class: 'sub' });
  const size = h('span', { text: bytes(sizeBytes) });
  let isPartial = false;

  function show(found, prefix, words) {
    const part = found.residentPercent;
    isPartial = found.unanswered.length > 0;
    const tone = isPartial ? 'warn' : part === 100 && found.isListed !== false ? 'ok' : null;
    bar.update(part, part === null ? '–' : prefix + percent(part, 0), tone);
    text(note, words + silence(found));
  }

  async function loadDirectory(signal) {
    const found = await get('residency?' + query({ path }), signal);
    text(size, (found.isListed ? '' : 'over ') + bytes(found.sizeBytes));
    show(found, '≈ ', (found.isListed ? '' : 'only the first ') + counted(found.objects, 'object'));
  }

  async function loadFile(signal) {
    const stat = await get('stat?' + query({ path }), signal);
    const holders = stat.nodes.filter(node => node.blocks).map(node => node.node);
    const blocks = stat.residentBlocks + ' of ' + counted(stat.blocks, 'block') + (holders.length ? ' on ' + names(holders) : '');
    show(stat, '', stat.identity ? blocks : 'never stored: the bucket gives it no identity');
  }

  bar.update(0, '…');
  return {
    element: h('div', {}, bar.element, note),
    path,
    size,
    isPartial: () => isPartial,
    load: path.endsWith('/') ? loadDirectory : loadFile,
    fail(problem) {
      bar.update(0, '?');
      text(note, problem.message);
    },
  };
}

export function browse() {
  const crumbs = h('nav', { class: 'crumbs', 'aria-label': 'Path' });
  const actions = h('div', { class: 'view-actions' });
  const started = h('ul', { class: 'tasks' });
  const content = h('div');
  const residency = residencies();
  let gauges = [];
  const followed = new Set();
  let here = '/';
  let visit = 0;
  let refreshed = { states: '', at: 0 };

  const warm = path => startWarmup(path.endsWith('//') ? path : path.replace(/\/$/, ''), ({ set }) => followed.add(set.name));

  // Shows the warm-ups that ran in this directory while the page was open, and lets the gauges follow them.
  // A gauge that lacks a node's answer asks again too.
  function update({ warmups }) {
    warmups.filter(isRunning).forEach(one => followed.add(one.set.name));
    const shown = warmups.filter(one => followed.has(one.set.name) && touches(one, here)).slice(0, SHOWN_WARMUPS);
    keyed(started, shown, one => one.set.name, card);
    const states = shown.map(one => one.set.name + isRunning(one)).join();
    const hasChanged = states !== refreshed.states;
    if (!hasChanged && Date.now() - refreshed.at < REFRESH) return;
    refreshed = { states, at: Date.now() };
    const moving = shown.filter(one => hasChanged || one.state === 'fetching');
    gauges.filter(({ path, isPartial }) => isPartial() || moving.some(one => touches(one, path))).forEach(residency.watch);
  }

  function watched(path, sizeBytes) {
    const one = gauge(path, sizeBytes);
    gauges.push(one);
    residency.watch(one);
    return one;
  }

  function addRow(list, { path, isPrefix, sizeBytes }, detail) {
    const { size, element } = watched(path, isPrefix ? null : sizeBytes);
    const name = isPrefix ? h('a', { href: address(path), text: nameOf(path) + '/' }) : h('span', { class: 'file', text: nameOf(path) });
    const button = h('button', { type: 'button', text: 'Warm up…', 'aria-label': 'Warm up ' + path, onclick: () => warm(path) });
    list.body.append(list.row({ 'data-path': path }, name, size, element, detail, button));
  }

  function showCrumbs(path) {
    const parts = path.split('/').slice(1, -1);
    const links = parts.map((part, i) => {
      const here = '/' + parts.slice(0, i + 1).join('/') + '/';
      return h('li', {}, i === parts.length - 1 ? h('span', { 'aria-current': 'page', text: part || NO_NAME }) : h('a', { href: address(here), text: part || NO_NAME }));
    });
    crumbs.replaceChildren(h('ol', {}, h('li', {}, parts.length ? h('a', { href: '#/browse/', text: 'Volumes' }) : h('span', { 'aria-current': 'page', text: 'Volumes' })), links));
  }

  async function showVolumes(isCurrent) {
    const { volumes } = await get('volumes');
    if (!isCurrent()) return;
    if (!volumes.length) {
      content.replaceChildren(h('div', { class: 'card empty-card' }, h('p', { text: 'This cluster has no volumes. They are set in each node’s settings, under volumes.' })));
      return;
    }
    const list = table('Volumes', columns('Location'));
    for (const volume of volumes) {
      addRow(list, { path: '/' + volume.name + '/', isPrefix: true }, [
        h('span', { class: 'mono', text: volume.location + ' ' }),
        volume.bypassUntilEpochMillis > clusterTime() ? pill('bypassed', 'warn') : null,
        h('span', { class: 'sub', text: [volume.endpoint, volume.freshness, 'blocks of ' + bytes(volume.blockBytes)].filter(Boolean).join(' · ') }),
      ]);
    }
    content.replaceChildren(list.element);
  }

  async function showDirectory(path, after, isCurrent) {
    const parameters = { path, delimiter: '/', limit: PAGE };
    if (after) parameters['start-after'] = after;
    let outage = null;
    const listing = await get('list?' + query(parameters)).catch(problem => {
      if (problem.status < 500) throw problem;
      outage = h('p', { class: 'card problem', text: 'These are the names that the cluster knows, because ' + problem.message });
      return get('list?' + query({ ...parameters, from: 'index' }));
    });
    if (!isCurrent()) return;
    const rows = listing.entries.filter(entry => entry.path !== path);
    if (!rows.length) {
      content.replaceChildren(h('div', { class: 'card empty-card' }, h('p', { text: after ? 'Nothing comes after that.' : 'Nothing is here.' })));
      return;
    }
    const pages = h('div', { class: 'pages' },
      after ? h('a', { class: 'button', href: address(path), text: 'First page' }) : null,
      listing.nextStartAfter ? h('a', { class: 'button', href: address(path, listing.nextStartAfter), text: 'Next page' }) : null,
      h('span', { class: 'sub', text: rows.length + (rows.length === 1 ? ' entry' : ' entries') + (listing.nextStartAfter ? ', more follow' : '') }));
    const whole = watched(path, null);
    const list = table('Entries of ' + path, columns('Changed'));
    for (const entry of rows) {
      addRow(list, entry, h('span', { title: exact(entry.lastModifiedEpochMillis), text: ago(entry.lastModifiedEpochMillis) }));
    }
    actions.replaceChildren(h('button', { type: 'button', class: 'primary', text: 'Warm up this directory…', onclick: () => warm(path) }));
    content.replaceChildren(
      h('section', { class: 'card', id: 'directory' }, h('h2', {}, 'Resident part of this directory · ', whole.size), whole.element), list.element, pages);
    if (outage) content.prepend(outage);
  }

  async function show(path, after) {
    const number = ++visit;
    const isCurrent = () => number === visit;
    residency.reset();
    here = path;
    gauges = [];
    content.replaceChildren(h('p', { class: 'card empty-card', text: 'Listing …' }));
    actions.replaceChildren();
    showCrumbs(path);
    content.setAttribute('aria-busy', 'true');
    try {
      if (path === '/') await showVolumes(isCurrent);
      else await showDirectory(path, after, isCurrent);
    } catch (problem) {
      if (!isCurrent()) return;
      content.replaceChildren(h('div', { class: 'card empty-card' }, h('p', { class: 'problem', text: problem.message }),
        h('button', { type: 'button', text: 'Try again', onclick: () => show(path, after) })));
    } finally {
      if (isCurrent()) content.removeAttribute('aria-busy');
    }
  }

  return {
    element: h('div', {},
      h('div', { class: 'view-head' }, h('h1', { class: 'hidden', text: 'Browse' }), crumbs, actions), started, content),
    show(rest, parameters) {
      const path = '/' + rest;
      show(path.endsWith('/') ? path : path + '/', parameters.get('after') || '');
    },
    hide() {
      visit++;
      residency.reset();
    },
    update,
  };
}
