// How the cluster does: hit rate, bytes by tier, fill, what the buckets were spared, what is wrong.

import { repeated } from './api.js';
import { h, keyed, meter, pill, showPill, text } from './dom.js';
import { bytes, clock, clusterTime, count, counted, duration, filled, names, percent, rate, words } from './format.js';
import { timeChart } from './chart.js';
import { answers, nodeLink, showFill, versions } from './nodes.js';
import { causeRow, causes } from './problems.js';

const TIERS = [
  { name: 'memory', tier: 'tier-memory', field: 'memoryBytes' },
  { name: 'own SSD', tier: 'tier-ssd', field: 'ssdBytes' },
  { name: 'peer', tier: 'tier-peer', field: 'peerBytes' },
  { name: 'bucket', tier: 'tier-origin', field: 'originBytes' },
  { name: 'source region', tier: 'tier-source', field: 'sourceRegionBytes' },
];
const RANGES = [
  { minutes: 5, name: '5 min', bin: 5000 },
  { minutes: 15, name: '15 min', bin: 5000 },
  { minutes: 60, name: '1 h', bin: 15000 },
];
// The hit rate is shown over this, for reading ahead asks the bucket before the reader gets the bytes.
const SMOOTHING = 30000;
const SHOWN_NODES = 8;
const SHOWN_READERS = 6;
const READERS_EVERY = 4000;
const SHOWN_RANGE = 'blockring-range';

const delivered = point => point.deliveredBytes;
const total = (points, field) => points.reduce((sum, point) => sum + field(point), 0);
const hitRate = points => {
  const all = total(points, delivered);
  return all ? Math.max(0, 100 * (1 - total(points, point => point.originBytesForReaders) / all)) : null;
};

function tile(title, id) {
  const value = h('div', { class: 'tile-value', id });
  const note = h('div', { class: 'tile-note' });
  const extra = h('div', { class: 'tile-extra' });
  return {
    element: h('section', { class: 'tile' }, h('h2', { text: title }), value, extra, note),
    extra,
    update(main, below, isWarning = false) {
      this.element.classList.toggle('tile-warn', isWarning);
      text(value, main);
      text(note, below);
    },
  };
}

function readerRow({ client }) {
  const [badge, speed, path] = [pill(), h('span'), h('span', { class: 'sub mono' })];
  return {
    element: h('li', {}, h('span', {}, client + ' ', badge), speed, path),
    update(now) {
      showPill(badge, words(now.cause), 'warn');
      badge.hidden = now.cause === 'not_slow' || now.cause === 'slow_reader'; // Nothing holds these up.
      text(speed, rate(1000 * now.bytes / Math.max(1, now.millis)));
      text(path, now.path);
    },
  };
}

// What `cachectl top` knows. Every node must be asked, so this is done less often than the rest.
function readers() {
  const [list, note] = [h('ul', { class: 'readers' }), h('p', { class: 'hint', text: 'Asking all nodes …' })];
  let askedAt = 0;

  function show(all, whyNone) {
    keyed(list, all.slice(0, SHOWN_READERS), reader => reader.client, readerRow);
    text(note, all.length > SHOWN_READERS ? 'These are the slowest readers. cachectl top shows more.' : all.length ? '' : whyNone);
  }

  const refresh = repeated('reads', report => show(report.readers, 'No node has seen a reader in the last 10 s.'), problem => show([], problem.message));
  return {
    element: h('section', { class: 'card', id: 'readers' }, h('h2', { text: 'Who reads now' }), list, note),
    update() {
      if (Date.now() - askedAt < READERS_EVERY) return;
      askedAt = Date.now();
      refresh();
    },
  };
}

function fillRow({ id }) {
  const [bar, badge] = [meter('Fill of ' + id), pill()];
  return {
    element: h('li', {}, nodeLink(id), badge, bar.element),
    update(now) {
      showPill(badge, now.conditions[0].label, now.conditions[0].tone);
      showFill(bar, now);
    },
  };
}

export function overview() {
  const hit = tile('Hit rate', 'hit-rate');
  const read = tile('Read by clients', 'read-rate');
  const saved = tile('Bucket bytes saved', 'saved');
  const fill = tile('Cluster fill', 'cluster-fill');
  const nodes = tile('Nodes that answer', 'node-count');
  const failed = tile('Failed reads', 'failed-reads');
  const waits = tile('Origin waits for names', 'name-waits');
  const written = tile('Written by clients', 'write-rate');
  const failedWrites = tile('Failed writes', 'failed-writes');
  const unsaved = tile('Unsaved files', 'unsaved-files');
  const hub = tile('Hub requests', 'hub-requests');
  const fillBar = meter('Fill of the cluster');
  fill.extra.append(fillBar.element);
  hit.element.classList.add('tile-main');

  let range = RANGES.find(one => String(one.minutes) === sessionStorage.getItem(SHOWN_RANGE)) || RANGES[1];
  let last = null;
  const ranges = h('div', { class: 'choice', role: 'group', 'aria-label': 'Time shown' },
    RANGES.map(one => h('button', {
      type: 'button', text: one.name, 'data-minutes': one.minutes, 'aria-pressed': one === range,
      onclick: () => {
        range = one;
        sessionStorage.setItem(SHOWN_RANGE, one.minutes);
        for (const button of ranges.children) button.setAttribute('aria-pressed', button.dataset.minutes === String(one.minutes));
        if (last) update(last);
      },
    })));

  const hitChart = timeChart({
    label: 'Hit rate of the cluster over time', series: [{ name: 'hit rate', tier: 'tier-hit' }], top: 100,
    format: value => percent(value, value === Math.floor(value) ? 0 : 1),
  });
  const tierChart = timeChart({
    label: 'Bytes to readers per second by the tier they came from', series: TIERS, isStacked: true, isBytes: true, format: rate,
  });
  const problems = h('ul', { class: 'tasks problems', 'aria-label': 'Problems' });
  const reading = readers();
  const allNodes = h('a', { href: '#/nodes' });
  const fills = h('ul', { class: 'fills' });
  const partial = h('span', { class: 'partial', role: 'status' });

  const element = h('div', { class: 'overview' },
    h('div', { class: 'view-head' }, h('h1', { text: 'Overview' }), partial, ranges),
    problems,
    h('div', { class: 'tiles' }, hit.element, failed.element, waits.element, read.element, saved.element, fill.element, nodes.element,
      written.element, failedWrites.element, unsaved.element, hub.element),
    h('div', { class: 'columns' },
      h('div', { class: 'column' },
        h('section', { class: 'card' }, h('h2', { text: 'Bytes to readers, by the tier they came from' }), tierChart.element),
        h('section', { class: 'card' }, h('h2', { text: 'Hit rate' }), hitChart.element)),
      h('div', { class: 'column' },
        h('section', { class: 'card' }, h('h2', { text: 'Nodes' }), fills, allNodes),
        reading.element)));

  function bins(points, newest) {
    const end = Math.floor(newest / range.bin) * range.bin;
    const list = [];
    for (let at = end - range.minutes * 60000; at <= end; at += range.bin) {
      const own = points.filter(point => point.epochMillis > at - range.bin && point.epochMillis <= at);
      const smooth = points.filter(point => point.epochMillis > at - Math.max(SMOOTHING, range.bin) && point.epochMillis <= at);
      const rateOf = hitRate(smooth);
      list.push({
        at,
        tiers: own.length ? TIERS.map(tier => total(own, point => point[tier.field]) / (range.bin / 1000)) : null,
        hit: rateOf === null ? null : [rateOf],
      });
    }
    return list;
  }

  function update(state) {
    last = state;
    const { status, points } = state;
    const newest = points.length ? points.at(-1).epochMillis : Date.now();
    const shown = points.filter(point => point.epochMillis > newest - range.minutes * 60000);
    const cluster = status.clusterStats;
    const begin = shown.length ? shown[0].epochMillis - state.stepMillis : newest;
    const isYoung = newest - begin < (range.minutes - 1) * 60000;
    const inTime = isYoung ? 'since ' + clock(begin) : 'in ' + range.name;
    const sinceStart = figure => (isYoung ? '' : ' · since start ' + figure);
    const isFailing = status.health === 'readers_affected' || status.problems.some(one => one.code.startsWith('bucket_'));
    hit.update(percent(hitRate(shown)), inTime + (isFailing ? ' · reads that fail do not count' : sinceStart(percent(hitRate([cluster])))));
    const failures = total(shown, point => point.failedReads);
    failed.update(count(failures), inTime + ' · ' + count(total(shown, point => point.mountErrors)) + ' in mounts', failures > 0);
    waits.update(count(total(shown, point => point.originNameWaits)), inTime + ' · ' + duration(total(shown, point => point.originNameWaitMillis)) + ' in all');
    const step = state.stepMillis / 1000;
    const latest = shown.slice(-2);
    read.update(rate(latest.length ? total(latest, delivered) / (latest.length * step) : 0), bytes(total(shown, delivered)) + ' ' + inTime);
    const sum = field => total(shown, point => point[field]);
    const perSecond = field => total(latest, point => point[field]) / (latest.length * step || 1);
    const requests = (number, micros) => counted(sum(number), 'request') + (sum(number) ? ' of ' + count(Math.round(sum(micros) / sum(number) / 1000)) + ' ms' : '');
    written.update(rate(perSecond('writtenBytes')), bytes(sum('writtenBytes')) + ' · ' + requests('writes', 'writeMicros'));
    failedWrites.update(count(sum('failedWrites')), inTime, sum('failedWrites') > 0);
    unsaved.update(count(cluster.unsavedFiles), 'in the journals of mounts', cluster.unsavedFiles > 0);
    hub.update(perSecond('hubRequests').toFixed(1) + '/s', requests('hubRequests', 'hubMicros') + ' · ' + count(sum('failedHubRequests')) + ' failed', sum('failedHubRequests') > 0);
    // A cluster that only serves reads keeps the room for its charts.
    for (const one of [written, failedWrites, unsaved]) one.element.hidden = !(cluster.writes + cluster.failedWrites + cluster.unsavedFiles);
    hub.element.hidden = !cluster.hubRequests;
    const spared = total(shown, delivered) - total(shown, point => point.originBytesForReaders);
    saved.update(bytes(Math.max(0, spared)), inTime + sinceStart(bytes(Math.max(0, cluster.deliveredBytes - cluster.originBytesForReaders))));
    fill.update(bytes(cluster.storeUsedBytes), 'of ' + bytes(cluster.storeCapacityBytes) + ' · ' + bytes(Math.max(0, cluster.storeCapacityBytes - cluster.storeUsedBytes)) + ' left');
    fillBar.update(filled(cluster), percent(filled(cluster)));
    const silent = state.nodes.filter(node => !answers(node)).map(node => node.id);
    nodes.update(state.nodes.length - silent.length + ' of ' + state.nodes.length, versions(state.nodes), silent.length > 0);
    const missing = [...new Set([...silent, ...status.unanswered.map(one => one.node)])];
    // A miss counts at the block's owner, and its bytes at the reader's node. A restart loses only one of the two.
    const firstRead = shown.find(point => point.deliveredBytes || point.originBytesForReaders)?.epochMillis ?? Infinity;
    const restarted = state.nodes.filter(node => node.uptimeMillis && clusterTime() - node.uptimeMillis > firstRead).map(node => node.id);
    const gaps = [missing.length && 'without ' + names(missing), restarted.length && 'nothing from before the start of ' + names(restarted)].filter(Boolean);
    text(partial, gaps.length ? 'Partial: ' + gaps.join('; ') : '');
    partial.title = status.unanswered.map(one => one.node + ': ' + one.reason).join('\n');
    const byTime = bins(points, newest);
    const whyEmpty = 'No read is on record ' + inTime + '. A node forgets its figures when it restarts.';
    tierChart.update(byTime.map(bin => ({ at: bin.at, values: bin.tiers })), whyEmpty);
    hitChart.update(byTime.map(bin => ({ at: bin.at, values: bin.hit })), whyEmpty);
    keyed(problems, causes(status.problems), cause => cause.code, cause => causeRow(cause, () => last.nodes));
    reading.update();
    keyed(fills, state.nodes.slice(0, SHOWN_NODES), node => node.id, fillRow);
    text(allNodes, 'All ' + state.nodes.length + ' nodes');
    allNodes.hidden = state.nodes.length <= SHOWN_NODES;
  }

  return { element, update };
}
