// One member: its facts, its disks, the progress of its drain, and what an operator can do with it.

import { actionsFor, nodePath } from './actions.js';
import { repeated } from './api.js';
import { h, keyed, meter, pill, showFacts, showPill, table, text } from './dom.js';
import { bytes, duration, rate, share, words } from './format.js';
import { showConditions, showFill } from './nodes.js';

const DISK_TONES = { healthy: 'ok', down: 'bad' };
const DISK_COLUMNS = [{ name: 'Disk', class: 'mono' }, { name: 'State' }, { name: 'Fill', class: 'wide' }, { name: 'Free in file system', class: 'number' }];

function disksOf(id) {
  const list = table('Disks of ' + id, DISK_COLUMNS);
  const note = h('p', { class: 'hint' });

  function row({ path }) {
    const [state, trouble, free] = [pill(), h('span', { class: 'sub' }), h('span')];
    const fill = meter('Fill of ' + path);
    return {
      element: list.row({ 'data-disk': path }, path, [state, trouble], fill.element, free),
      update(disk) {
        const label = disk.state === 'healthy' && disk.isFull ? 'full' : disk.state;
        showPill(state, words(label), DISK_TONES[label] || 'warn');
        text(trouble, disk.trouble);
        fill.update(100 * disk.storeBytes / disk.budgetBytes, bytes(disk.storeBytes) + ' of ' + bytes(disk.budgetBytes));
        text(free, bytes(disk.freeBytes));
      },
    };
  }

  function show(disks, whyNone) {
    keyed(list.body, disks, disk => disk.path, row);
    list.element.hidden = !disks.length;
    text(note, disks.length ? '' : 'The disks are unknown: ' + whyNone + '.');
  }

  return {
    element: h('div', {}, list.element, note),
    refresh: repeated(nodePath(id, 'disks'), ({ disks }) => show(disks, 'the node reports none'), problem => show([], problem.message)),
  };
}

function handoffOf(id) {
  const [phase, note] = [pill(), h('p', { class: 'sub' })];
  const bar = meter('Blocks that ' + id + ' has handed over');
  const element = h('section', { class: 'card task', id: 'handoff', hidden: true },
    h('div', { class: 'task-head' }, phase, h('h3', { text: 'Handoff to the other nodes' })), bar.element, note);

  function show(now) {
    const isDone = now.phase === 'safe_to_stop';
    element.hidden = now.phase === 'idle' || now.phase === 'unknown';
    showPill(phase, words(now.phase), now.leftBytes ? 'warn' : isDone ? 'ok' : 'info');
    bar.update(isDone ? 100 : 100 * now.doneBytes / now.expectedBytes, bytes(now.doneBytes) + ' handed over');
    text(note, [
      !isDone && rate(now.bytesPerSecond),
      !isDone && now.etaMillis !== null && duration(now.etaMillis) + ' left',
      now.leftBytes && bytes(now.leftBytes) + ' left behind',
      now.trouble,
    ].filter(Boolean).join(' · '));
  }

  return { element, refresh: repeated(nodePath(id, 'handoff'), show, () => { element.hidden = true; }) };
}

// An action and its way back share one button, which therefore keeps the focus.
function actionRow() {
  const [button, help] = [h('button', { type: 'button' }), h('span', { class: 'sub' })];
  return {
    element: h('li', {}, button, help),
    update(action) {
      text(button, action.label + '…');
      text(help, action.obstacle || action.help);
      button.disabled = Boolean(action.obstacle);
      button.onclick = action.run;
    },
  };
}

const factsOf = node => ({
  Weight: node.weight + (node.weightIsPinned ? ', manual' : ', from its disks'),
  Owns: share(node.ownedPercent) + ' of the ring',
  Pinned: bytes(node.stats?.storePinnedBytes),
  'Local copies': bytes(node.stats?.storeCopyBytes),
  'Delivered since start': bytes(node.stats?.deliveredBytes),
  'Fetched for readers': bytes(node.stats?.originBytesForReaders),
  Version: node.version,
  Zone: node.zone,
  'S3 endpoint': node.s3Address,
  'Admin port': node.adminAddress,
});

function pageOf(id) {
  const conditions = h('span', { class: 'conditions' });
  const fill = meter('Fill of ' + id);
  const facts = h('dl', { class: 'facts' });
  const actions = h('ul', { class: 'node-actions' });
  const [disks, handoff] = [disksOf(id), handoffOf(id)];
  const missing = h('p', { class: 'card empty-card', hidden: true, text: 'No member is called ' + id + '.' });
  const columns = h('div', { class: 'columns', hidden: true },
    h('div', { class: 'column' }, handoff.element, h('section', { class: 'card task' }, h('h2', { text: 'Store' }), fill.element, facts), disks.element),
    h('section', { class: 'card' }, h('h2', { text: 'Actions' }), actions));
  const crumbs = h('nav', { class: 'crumbs', 'aria-label': 'Path' },
    h('ol', {}, h('li', {}, h('a', { href: '#/nodes', text: 'Nodes' })), h('li', {}, h('h1', { text: id }))));
  return {
    parts: [h('div', { class: 'view-head' }, crumbs, conditions), missing, columns],
    update(state) {
      const node = state.nodes.find(one => one.id === id);
      missing.hidden = Boolean(node);
      columns.hidden = conditions.hidden = !node;
      if (!node) return;
      showConditions(conditions, node);
      showFill(fill, node);
      showFacts(facts, factsOf(node));
      keyed(actions, actionsFor(node), action => action.key, actionRow);
      disks.refresh();
      handoff.refresh();
    },
  };
}

export function node() {
  const element = h('div');
  let page = null;
  return {
    element,
    tab: 'nodes',
    show(id) {
      page = pageOf(id);
      element.replaceChildren(...page.parts);
    },
    update: state => page.update(state),
  };
}
