// How the cluster does: hit rate, bytes by tier, fill, what the buckets were spared, what is wrong.

import { h, keyed, meter, text } from './dom.js';
import { bytes, count, filled, percent, rate, words } from './format.js';
import { timeChart } from './chart.js';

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
    update(main, below) {
      text(value, main);
      text(note, below);
    },
  };
}

function problemRow(problem) {
  const badge = h('span', { class: 'pill' });
  const what = h('span', { class: 'problem-subject' });
  const message = h('span', { class: 'problem-message' });
  return {
    element: h('li', {}, badge, h('div', {}, what, message)),
    update(now) {
      badge.dataset.tone = now.severity === 'readers_affected' ? 'bad' : 'warn';
      text(badge, now.severity === 'readers_affected' ? 'readers affected' : words(now.severity));
      text(what, now.subject + ' ');
      const others = now.nodes.filter(node => node !== now.subject);
      const seenBy = others.length === 1 ? others[0] : others.length + ' nodes';
      text(message, now.message + (others.length ? '; seen by ' + seenBy : ''));
      badge.title = now.code;
    },
  };
}

function fillRow(node) {
  const bar = meter('Fill of ' + node.id);
  return {
    element: h('li', {}, h('a', { href: '#/nodes', text: node.id }), bar.element),
    update(now) {
      const figures = now.figures;
      if (!figures) bar.update(0, 'no answer');
      else bar.update(filled(figures), bytes(figures.storeUsedBytes) + ' of ' + bytes(figures.storeCapacityBytes));
    },
  };
}

export function overview() {
  const hit = tile('Hit rate', 'hit-rate');
  const read = tile('Read by clients', 'read-rate');
  const saved = tile('Bucket bytes saved', 'saved');
  const fill = tile('Cluster fill', 'cluster-fill');
  const nodes = tile('Nodes', 'node-count');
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
  const problems = h('ul', { class: 'problems' });
  const noProblems = h('p', { class: 'empty', hidden: true, text: 'Nothing is wrong.' });
  const fills = h('ul', { class: 'fills' });
  const partial = h('span', { class: 'partial', role: 'status' });

  const element = h('div', { class: 'overview' },
    h('div', { class: 'view-head' }, h('h1', { text: 'Overview' }), partial, ranges),
    h('div', { class: 'tiles' }, hit.element, read.element, saved.element, fill.element, nodes.element),
    h('div', { class: 'columns' },
      h('div', { class: 'column-wide' },
        h('section', { class: 'card' }, h('h2', { text: 'Bytes to readers, by the tier they came from' }), tierChart.element),
        h('section', { class: 'card' }, h('h2', { text: 'Hit rate' }), hitChart.element)),
      h('div', { class: 'column-narrow' },
        h('section', { class: 'card' }, h('h2', { text: 'Problems' }), noProblems, problems),
        h('section', { class: 'card' }, h('h2', { text: 'Fill by node' }), fills))));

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
    if (!status) return;
    const newest = points.length ? points.at(-1).epochMillis : Date.now();
    const shown = points.filter(point => point.epochMillis > newest - range.minutes * 60000);
    const cluster = status.clusterFigures;
    const inTime = 'in ' + range.name;
    hit.update(percent(hitRate(shown)), inTime + ' · since start ' + percent(hitRate([cluster])));
    const step = state.stepMillis / 1000;
    const latest = shown.slice(-2);
    read.update(rate(latest.length ? total(latest, delivered) / (latest.length * step) : 0), bytes(total(shown, delivered)) + ' ' + inTime);
    const spared = total(shown, delivered) - total(shown, point => point.originBytesForReaders);
    saved.update(bytes(Math.max(0, spared)), inTime + ' · since start ' + bytes(Math.max(0, cluster.deliveredBytes - cluster.originBytesForReaders)));
    fill.update(bytes(cluster.storeUsedBytes), 'of ' + bytes(cluster.storeCapacityBytes) + ' · ' + bytes(Math.max(0, cluster.storeCapacityBytes - cluster.storeUsedBytes)) + ' left');
    fillBar.update(filled(cluster), percent(filled(cluster)));
    nodes.update(status.aliveNodes + ' of ' + status.nodes, 'alive · ring epoch ' + status.ringEpoch);
    const silent = status.unanswered;
    text(partial, silent.length ? 'Partial: without ' + silent.map(one => one.node).join(', ') : '');
    partial.title = silent.map(one => one.node + ': ' + one.reason).join('\n');
    const byTime = bins(points, newest);
    tierChart.update(byTime.map(bin => ({ at: bin.at, values: bin.tiers })));
    hitChart.update(byTime.map(bin => ({ at: bin.at, values: bin.hit })));
    noProblems.hidden = status.problems.length > 0;
    keyed(problems, status.problems, one => one.code + ' ' + one.subject, problemRow);
    keyed(fills, state.nodes, node => node.id, fillRow);
  }

  return { element, update };
}
