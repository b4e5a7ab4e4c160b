// What an operator does to a member. Each dialog shows the consequence first.

import { get, post, query } from './api.js';
import { ask, checkbox, field, preview, toast } from './dialog.js';
import { h, showFacts } from './dom.js';
import { bytes, duration, exact, names, percent, share } from './format.js';
import { isInMaintenance } from './nodes.js';

const PAUSES = [900, 1800, 3600, 14400, 86400];

export const nodePath = (id, rest) => 'nodes/' + encodeURIComponent(id) + '/' + rest;

const paragraph = words => h('p', { text: words });

// The cluster's own forecast of a change. Where the cluster would refuse, the operator must agree to the loss.
async function forecast(change, id) {
  const plan = await get('ring/plan?' + query(change));
  const own = plan.members.find(member => member.id === id);
  const fullest = plan.members.reduce((a, b) => ((b.fillPercentAfter ?? -1) > (a.fillPercentAfter ?? -1) ? b : a));
  const silent = plan.members.filter(member => !member.stats && member.ownedPercentAfter > member.ownedPercent).map(member => member.id);
  const facts = h('dl', { class: 'facts' });
  showFacts(facts, {
    ...(own && { 'Share of the ring': share(own.ownedPercent) + ' → ' + share(own.ownedPercentAfter) }),
    'Moves between nodes': bytes(plan.bytesToMove) + (plan.millis >= 1000 ? ' in ' + duration(plan.millis) : ''),
    'Read from buckets again': bytes(plan.bytesToFetch),
    'Evicted to make room': bytes(plan.bytesToEvict),
    'Fullest node afterwards': fullest.id + ', ' + percent(fullest.fillPercentAfter),
  });
  const waits = h('p', {
    class: 'problem',
    text: silent.length && (change.drain || change.weight)
      ? 'Some blocks would go to a node that is down: ' + names(silent) + '. They wait until you start or remove that node.' : '',
  });
  if (!plan.refusal) return [waits, facts];
  return [waits, facts, h('p', { class: 'problem', text: plan.refusal }), checkbox('force', 'I accept this loss', { required: true })];
}

const forecastOfWeight = (node, weight) => forecast({ weight: node.id + '=' + weight }, node.id);

async function change(node, verb, body, outcome) {
  await post(nodePath(node.id, verb), body);
  toast(node.id + ' ' + outcome);
}

const drain = node => ask({
  title: 'Drain ' + node.id + '?',
  body: paragraph('The node hands its blocks to the other nodes, and serves readers meanwhile. Its page says when it is safe to stop. You can undrain it at any time.'),
  consequence: preview(() => forecast({ drain: node.id }, node.id)),
  action: 'Drain',
  tone: 'danger',
  submit: form => change(node, 'drain', { force: form.has('force') }, 'is draining'),
});

const undrain = node => ask({
  title: 'Undrain ' + node.id + '?',
  body: paragraph('The node gets its weight of ' + node.weight + ' back. The other nodes hand it the blocks of its share.'),
  action: 'Undrain',
  submit: () => change(node, 'undrain', {}, 'owns its share again'),
});

const isolate = node => ask({
  title: 'Isolate ' + node.id + '?',
  body: [
    paragraph('Nobody reads from the node until you readmit it. The node owns ' + share(node.ownedPercent)
      + ' of the ring and keeps its blocks. The bucket sends again what no other node has.'),
    field('Reason, for your colleagues', h('input', { name: 'because', autofocus: true })),
  ],
  action: 'Isolate',
  tone: 'danger',
  submit: form => change(node, 'isolate', { because: form.get('because') }, 'is isolated'),
});

const readmit = node => ask({
  title: 'Readmit ' + node.id + '?',
  body: paragraph('Readers use the node again at once.' + (node.isolatedBecause && ' The reason for its isolation was: ' + node.isolatedBecause)),
  action: 'Readmit',
  submit: () => change(node, 'readmit', {}, 'is readmitted'),
});

const remove = node => ask({
  title: 'Remove ' + node.id + '?',
  body: paragraph('The other nodes take its share now. The node becomes a member again when you start it, without its manual weight, isolation or maintenance.'),
  consequence: preview(() => forecast({ 'remove-now': node.id }, node.id)),
  action: 'Remove',
  tone: 'danger',
  async submit(form) {
    await change(node, 'remove', { force: form.has('force') }, 'is removed');
    location.hash = '#/nodes';
  },
});

function weigh(node) {
  const weight = h('input', { id: 'weight', type: 'number', min: 0, max: 1000000, required: true, value: node.weight, autofocus: true });
  ask({
    title: 'Change the weight of ' + node.id,
    body: field('Weight, now ' + node.weight, weight),
    consequence: preview(() => forecastOfWeight(node, weight.valueAsNumber), weight),
    action: 'Set weight',
    submit: form => change(node, 'weight', { weight: weight.valueAsNumber, force: form.has('force') }, 'has weight ' + weight.value + ' now'),
  });
  weight.select();
}

function maintain(node) {
  const isOn = isInMaintenance(node);
  const length = h('select', { autofocus: true },
    isOn ? h('option', { value: 0, text: 'End it now' }) : null,
    PAUSES.map(seconds => h('option', { value: seconds, text: duration(1000 * seconds), selected: seconds === 1800 })));
  ask({
    title: 'Maintenance of ' + node.id,
    body: [
      paragraph('The node keeps its share of the ring while it is away, so no block moves.'),
      isOn ? paragraph('Maintenance is on until ' + exact(node.maintenanceUntilEpochMillis) + '.') : null,
      field('From now, for', length),
    ],
    action: 'Apply',
    submit: () => change(node, 'maintenance', { forSeconds: Number(length.value) }, length.value === '0' ? 'has left maintenance' : 'is in maintenance'),
  });
}

export function startRepair(nodes) {
  const absent = nodes.filter(node => node.state === 'away' || node.state === 'gone').map(node => node.id);
  ask({
    title: 'Stop waiting for ' + names(absent) + '?',
    body: paragraph('These nodes lose their shares once they have been away for cluster.grace. Do this only if they will not come back soon.'),
    consequence: preview(() => forecast({ remove: absent.join(',') })),
    action: 'Start the repair',
    tone: 'danger',
    submit: () => post('repair/start', {}),
  });
}

// An obstacle says why an action is not possible now.
export function actionsFor(node) {
  const isAlive = node.state === 'alive';
  const action = (key, label, open, help, obstacle) => ({ key, label, help, obstacle, run: () => open(node) });
  const cannotDrain = !isAlive ? 'Only a running node can hand its blocks over.' : node.isolated && 'Readmit the node first.';
  return [
    action('maintenance', 'Maintenance', maintain, 'Announce an absence. No block moves.'),
    action('weight', 'Weight', weigh, 'Change how much the node holds.'),
    node.draining
      ? action('drain', 'Undrain', undrain, 'Give the node its share back.')
      : action('drain', 'Drain', drain, 'Hand all blocks to the other nodes.', cannotDrain),
    node.isolated
      ? action('isolate', 'Readmit', readmit, 'Let readers use the node again.')
      : action('isolate', 'Isolate', isolate, 'Keep readers away from the node.'),
    action('remove', 'Remove', remove, 'Give up a node that will not return.', isAlive && 'Drain and stop the node first.'),
  ];
}
