// Volumes that have a source region: how far their own bucket is behind, and which bucket answers.

import { repeated } from './api.js';
import { h, keyed, pill, showFacts, showPill, text } from './dom.js';
import { ago, bytes, count, counted, rate } from './format.js';

const amount = of => counted(of.objects, 'object') + ', ' + bytes(of.bytes);

const WORDS = { unreachable: 'cannot list a bucket', off: 'not replicated' };
const TONES = { 'source fails': 'bad', 'own bucket fails': 'bad', unreachable: 'bad', off: 'none', behind: 'warn', 'up to date': 'ok' };

function card({ volume }) {
  const [state, route] = [pill(), h('span', { class: 'sub mono' })];
  const [facts, trouble] = [h('dl', { class: 'facts' }), h('p', { class: 'problem' })];
  const name = h('h3', {}, h('a', { href: '#/browse/' + encodeURIComponent(volume) + '/', text: volume }));
  return {
    element: h('li', { class: 'card task', 'data-mirror': volume }, h('div', { class: 'task-head' }, state, name, route), facts, trouble),
    update(now) {
      showPill(state, WORDS[now.verdict] ?? now.verdict, TONES[now.verdict] ?? 'info');
      text(route, now.source + ' → ' + (now.origin || 'no own bucket'));
      facts.hidden = now.state === 'off';
      showFacts(facts, {
        'Not copied yet': now.lag ? amount(now.lag) : 'unknown',
        'Oldest of these': ago(now.lag?.oldestEpochMillis),
        Copied: amount(now.copied),
        'Failed copies': count(now.failedCopies),
        Speed: rate(now.bytesPerSecond),
        Compared: ago(now.comparedEpochMillis),
        'Runs on': now.node,
      });
      text(trouble, now.trouble && 'Last error: ' + now.trouble);
    },
  };
}

export function mirrors() {
  const list = h('ul', { class: 'tasks' });
  const empty = h('p', { class: 'card empty-card', hidden: true });

  function show(all, whyNone) {
    keyed(list, all, mirror => mirror.volume, card);
    empty.hidden = all.length > 0;
    text(empty, whyNone);
  }

  return {
    element: h('div', {}, h('div', { class: 'view-head' }, h('h1', { text: 'Mirrors' })), empty, list),
    update: repeated('mirrors',
      answer => show(answer.mirrors, 'No volume has a source region. The setting volumes.NAME.source makes a volume a mirror.'),
      problem => show([], problem.message)),
  };
}
