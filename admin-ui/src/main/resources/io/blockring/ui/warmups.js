// Warm-ups: how far each one is, what failed, and stopping it.

import { h, keyed, meter, text } from './dom.js';
import { ago, bytes, count, duration, exact, percent, rate, words } from './format.js';
import { post } from './api.js';
import { ask, toast } from './dialog.js';

const RUNNING = new Set(['waiting', 'paused', 'listing', 'fetching', 'checking']);
const TONES = { complete: 'ok', fits: 'ok', verified: 'ok', no_checksum: 'warn', partial: 'warn', not_found: 'bad', different: 'bad', incomplete: 'bad', does_not_fit: 'bad', cancelled: 'none' };

export const isRunning = warmup => RUNNING.has(warmup.state);

export function card(first) {
  const { name, paths } = first.set;
  const badge = h('span', { class: 'pill' });
  const title = h('h3', { class: 'mono' });
  const where = h('span', { class: 'sub' });
  const bar = meter('Progress of the warm-up of ' + paths.join(', '));
  const facts = h('div', { class: 'warmup-facts' });
  const failures = h('ul', { class: 'failures' });
  const more = h('details', { hidden: true }, h('summary'), failures);
  const stop = h('button', {
    type: 'button', text: 'Cancel…', 'aria-label': 'Cancel the warm-up of ' + paths.join(', '),
    onclick: () => ask({
      title: 'Cancel this warm-up?',
      body: h('p', { text: 'What it has brought in stays. Paths: ' + paths.join(', ') }),
      action: 'Cancel the warm-up',
      cancel: 'Let it run',
      tone: 'danger',
      submit: async () => {
        await post('warmups/' + encodeURIComponent(name) + '/cancel', {});
        toast('The warm-up was cancelled');
      },
    }),
  });
  return {
    element: h('li', { class: 'card warmup', 'data-warmup': name },
      h('div', { class: 'warmup-head' }, badge, title, where, stop), bar.element, facts, more),
    update(now) {
      badge.dataset.tone = isRunning(now) ? 'info' : TONES[now.state] || 'none';
      text(badge, words(now.state));
      const all = now.set.paths;
      text(title, all.slice(0, 3).join(', ') + (all.length > 3 ? ' and ' + (all.length - 3) + ' more' : ''));
      text(where, (now.node ? 'on ' + now.node + ' · ' : '') + 'started ' + ago(now.startedEpochMillis));
      where.title = exact(now.startedEpochMillis);
      const { total, resident } = now.bytes;
      const perSecond = 1000 * now.bytes.fetched / Math.max(1, now.elapsedMillis);
      const part = total ? 100 * resident / total : now.state === 'complete' ? 100 : 0;
      bar.update(part, percent(part) + (now.isListed ? '' : ' so far'), TONES[now.state] === 'bad' ? 'bad' : null);
      const parts = [
        bytes(resident) + ' of ' + bytes(total) + (now.isListed ? '' : '+'),
        count(now.objects.total) + (now.objects.total === 1 ? ' object' : ' objects'),
        bytes(now.bytes.fetched) + ' fetched',
      ];
      if (now.state === 'waiting') parts.push('queued');
      else if (now.state === 'paused') parts.push('until somebody resumes it');
      else if (now.state === 'checking') parts.push('asking the owners whether they have it');
      else if (isRunning(now)) parts.push(rate(perSecond), now.etaMillis !== null ? duration(now.etaMillis) + ' left' : 'time left unknown');
      else parts.push('took ' + duration(now.elapsedMillis));
      if (now.checkedEpochMillis) parts.push('checked ' + ago(now.checkedEpochMillis));
      text(facts, now.state === 'not_found' ? 'Nothing is at or below these paths.' : parts.join(' · '));
      stop.hidden = !isRunning(now);
      more.hidden = now.failures === 0;
      text(more.firstElementChild, count(now.failures) + (now.failures === 1 ? ' failure' : ' failures'));
      keyed(failures, now.firstFailures, one => one.path + ' ' + one.reason, one => ({
        element: h('li', {}, h('span', { class: 'mono', text: one.path }), h('span', { text: ' ' + one.reason })),
        update() {},
      }));
    },
  };
}

export function warmups() {
  const list = h('ul', { class: 'warmups' });
  const empty = h('div', { class: 'card empty-card' },
    h('p', { text: 'No warm-up has run recently.' }),
    h('p', {}, h('a', { href: '#/browse/', text: 'Browse' }), ' to a directory or a file and start one there.'));
  return {
    element: h('div', {}, h('div', { class: 'view-head' }, h('h1', { text: 'Warm-ups' })), empty, list),
    update(state) {
      empty.hidden = state.warmups.length > 0;
      keyed(list, state.warmups, one => one.set.name, card);
    },
  };
}
