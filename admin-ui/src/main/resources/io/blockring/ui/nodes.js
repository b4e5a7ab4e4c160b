// The list of members: which need attention, what they own and hold, which versions they run.

import { h, keyed, meter, pill, table, text } from './dom.js';
import { bytes, clusterTime, counted, duration, filled, share, words } from './format.js';

const URGENCY = ['bad', 'warn', 'info', 'ok'];
const COLUMNS = [
  { name: 'Node' }, { name: 'State' }, { name: 'Fill', class: 'wide' }, { name: 'Weight', class: 'number minor' },
  { name: 'Owns', class: 'number minor' }, { name: 'Delivered', class: 'number minor' }, { name: 'Zone', class: 'minor' },
  { name: 'Version', class: 'minor' },
];
const byName = new Intl.Collator('en', { numeric: true }).compare;

export const nodeLink = id => h('a', { href: '#/node/' + encodeURIComponent(id), text: id });

// The cluster counts a member as alive for some seconds after its last answer, so the console counts answers.
export const answers = node => node.state === 'alive' && node.stats !== null;

export const isInMaintenance = node => node.maintenanceUntilEpochMillis > clusterTime();

// Everything that is special about a node, the most urgent first.
function conditions(node, problems) {
  const all = [];
  const add = (label, tone, detail = '') => all.push({ label, tone, detail });
  const unseen = 'unseen for ' + duration(node.unseenMillis);
  if (node.state === 'gone') add('gone', 'bad', unseen);
  else if (node.state === 'away') add('away', 'warn', unseen);
  else if (!answers(node)) add('no answer', node.state === 'maintenance' ? 'info' : 'warn');
  for (const { subject, code } of problems) {
    if (subject === node.id && code.startsWith('disk_')) add(words(code), 'warn');
  }
  if (node.isolated) add('isolated', 'warn', node.isolatedBecause);
  if (node.askedLast && answers(node)) add('slow', 'warn', node.askedLast);
  if (node.draining) add('draining', 'info');
  if (isInMaintenance(node)) add('maintenance', 'info', duration(node.maintenanceUntilEpochMillis - clusterTime()) + ' left');
  if (!all.length) add('alive', 'ok');
  return all;
}

// The nodes with their conditions. Those that need attention come first.
export function assessed(nodes, problems) {
  const urgency = node => URGENCY.indexOf(node.conditions[0].tone);
  return nodes
    .map(node => ({ ...node, conditions: conditions(node, problems) }))
    .sort((a, b) => urgency(a) - urgency(b) || byName(a.id, b.id));
}

export function showConditions(place, node) {
  keyed(place, node.conditions, one => one.label + one.tone, first => {
    const detail = h('span', { class: 'sub' });
    return { element: h('span', {}, pill(first.label, first.tone), ' ', detail), update: now => text(detail, now.detail) };
  });
}

export function showFill(bar, { stats }) {
  if (stats) bar.update(filled(stats), bytes(stats.storeUsedBytes) + ' of ' + bytes(stats.storeCapacityBytes));
  else bar.update(0, 'no answer');
}

// "version 0.2.0", or during an upgrade "0.2.0 on 150 nodes, 0.2.1 on 50 nodes".
export function versions(nodes) {
  const running = nodes.map(node => node.version).filter(Boolean);
  const different = [...new Set(running)].sort(byName);
  if (different.length < 2) return 'version ' + (different[0] || 'unknown');
  return different.map(version => version + ' on ' + counted(running.filter(one => one === version).length, 'node')).join(', ');
}

function matches(node, filter) {
  const known = [node.id, node.zone, node.version, ...node.conditions.map(one => one.label)].join(' ').toLowerCase();
  return filter.toLowerCase().split(/\s+/).every(word => known.includes(word));
}

export function nodes() {
  const list = table('Members of the cluster', COLUMNS);
  const summary = h('span', { class: 'sub', id: 'node-summary' });
  const filter = h('input', { type: 'search', 'aria-label': 'Filter the nodes', placeholder: 'Filter: name, state, zone, version', oninput: draw });
  const shown = h('p', { class: 'hint', role: 'status' });
  let all = [];

  function row({ id }) {
    const state = h('span', { class: 'conditions' });
    const fill = meter('Fill of ' + id);
    const [weight, owned, delivered, zone, version] = Array.from({ length: 5 }, () => h('span'));
    return {
      element: list.row({ 'data-node': id }, nodeLink(id), state, fill.element, weight, owned, delivered, zone, version),
      update(node) {
        showConditions(state, node);
        showFill(fill, node);
        text(weight, String(node.weight));
        text(owned, share(node.ownedPercent));
        text(delivered, bytes(node.stats?.deliveredBytes));
        text(zone, node.zone || '–');
        text(version, node.version || '–');
      },
    };
  }

  function draw() {
    const matching = all.filter(node => matches(node, filter.value));
    text(summary, all.filter(answers).length + ' of ' + all.length + ' answer · ' + versions(all));
    text(shown, filter.value ? 'The filter matches ' + counted(matching.length, 'node') + '.' : 'Open a node to see its disks, or to take it out.');
    keyed(list.body, matching, node => node.id, row);
  }

  return {
    element: h('div', {}, h('div', { class: 'view-head' }, h('h1', { text: 'Nodes' }), summary, filter), list.element, shown),
    update(state) {
      all = state.nodes;
      draw();
    },
  };
}
