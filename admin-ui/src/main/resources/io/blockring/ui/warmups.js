// Warm-ups: starting one, how far each is, what failed; pausing, repeating and removing them.

import { get, post, query, remove } from './api.js';
import { ask, checkbox, field, preview, toast } from './dialog.js';
import { h, keyed, meter, pill, showFacts, showPill, text } from './dom.js';
import { ago, bytes, clusterTime, count, counted, duration, exact, names, percent, rate, words } from './format.js';

const RUNNING = new Set(['waiting', 'paused', 'listing', 'fetching', 'checking']);
const TONES = { complete: 'ok', fits: 'ok', verified: 'ok', no_checksum: 'warn', partial: 'warn', different: 'bad', incomplete: 'bad', does_not_fit: 'bad' };
const RECENT = 3600e3;

export const isRunning = warmup => RUNNING.has(warmup.state);

const isLasting = ({ set }) => set.keep || set.pin || set.schedule !== '' || Boolean(set.freshness);
const isRecent = warmup => clusterTime() - warmup.startedEpochMillis - warmup.elapsedMillis < RECENT;
const isCurrent = warmup => isRunning(warmup) || (!warmup.set.dryRun && (isLasting(warmup) || isRecent(warmup)));
const address = set => 'warmups/' + encodeURIComponent(set.name);

// Equal for the repeats of a warm-up. A lasting one that somebody has named stands alone.
function purpose(warmup) {
  const { name, paths, include, exclude, keep, pin, replicas, ttlSeconds, schedule, freshness, dryRun, verify } = warmup.set;
  if (isLasting(warmup) && !/^w-[0-9a-f]+$/.test(name)) return name;
  return JSON.stringify([paths.map(path => path.replace(/\/$/, '')).sort(), include, exclude, keep, pin, replicas, ttlSeconds, schedule, freshness, dryRun, verify]);
}

// One entry for all repeats: the one that runs, or else the newest. A typo has left nothing that needs a card.
export const merged = newestFirst => [...Map.groupBy(newestFirst, purpose).values()]
  .map(repeats => ({ ...(repeats.find(isRunning) || repeats[0]), repeats }))
  .filter(warmup => warmup.state !== 'not_found' || isLasting(warmup));

// A card stands for all repeats. Otherwise an older one would come back, or keep its pins.
const removeAll = ({ repeats }) => Promise.all(repeats.map(({ set }) => remove(address(set))));

function tell(warmup, verb) {
  const told = isRunning(warmup) ? warmup.repeats.filter(isRunning) : [warmup];
  return Promise.all(told.map(({ set }) => post(address(set) + '/' + verb, {})));
}

// Throws for a path without objects, so that a typo never becomes a warm-up.
async function contents(path) {
  const found = await get('residency?' + query({ path }));
  if (found.isListed && !found.objects) throw new Error('Nothing is at or below ' + path + '.');
  const atLeast = found.isListed ? '' : 'over ';
  const facts = h('dl', { class: 'facts' });
  showFacts(facts, {
    Objects: atLeast + count(found.objects),
    Size: atLeast + bytes(found.sizeBytes),
    'Resident now': found.residentPercent === null ? '' : 'about ' + percent(found.residentPercent, 0),
  });
  return [facts];
}

export function startWarmup(suggestedPath, onStarted) {
  const path = h('input', { name: 'path', value: suggestedPath, placeholder: '/VOLUME/DIRECTORY', required: true, autofocus: true, spellcheck: 'false' });
  ask({
    title: 'Start a warm-up',
    body: [
      field('Path', path),
      checkbox('keep', 'Keep: fetch new and evicted blocks again'),
      checkbox('pin', 'Pin: never evict these blocks'),
      h('p', { class: 'hint', text: 'The nodes fetch what is missing. Full disks evict other blocks for it.' }),
    ],
    consequence: preview(() => contents(path.value), path),
    action: 'Start',
    async submit(form) {
      const warmup = await post('warmups', { paths: [path.value], keep: form.has('keep'), pin: form.has('pin') });
      toast('The warm-up has started');
      onStarted?.(warmup);
    },
  });
}

const report = (request, outcome) => request.then(() => toast(outcome), problem => toast(problem.message, 'bad'));

function pauseOrRun(warmup) {
  const send = (verb, outcome) => () => report(tell(warmup, verb), outcome);
  if (warmup.state === 'paused') return ['Resume', send('resume', 'The warm-up goes on')];
  if (isRunning(warmup)) return ['Pause', send('pause', 'The warm-up is paused')];
  return ['Run again', send('resume', 'The warm-up runs again')];
}

function cancelOrRemove(warmup) {
  const { set } = warmup;
  const asking = (verb, consequence, submit) => [verb + '…', () => ask({
    title: verb + ' the warm-up of ' + names(set.paths) + '?',
    body: h('p', { text: consequence }),
    action: verb + ' the warm-up',
    cancel: 'Leave it',
    tone: 'danger',
    submit,
  })];
  if (isRunning(warmup)) {
    const end = set.keep || set.schedule ? ' The cluster does not check these paths again until you run the warm-up again.' : '';
    return asking('Cancel', 'The nodes fetch no more. The blocks that have arrived stay.' + end, () => tell(warmup, 'cancel'));
  }
  if (warmup.bytes.resident || isLasting(warmup)) {
    const consequence = 'The cluster stops checking these paths, and releases their pins. ' + bytes(warmup.bytes.resident) + ' stay until their room is needed.';
    return asking('Remove', consequence, () => removeAll(warmup));
  }
  return ['Remove', () => report(removeAll(warmup), 'The warm-up is removed')];
}

function summary(now) {
  if (now.state === 'not_found') return 'Nothing is at or below these paths.';
  const parts = [
    bytes(now.bytes.resident) + ' of ' + bytes(now.bytes.total) + (now.isListed ? '' : '+'),
    counted(now.objects.total, 'object'),
    bytes(now.bytes.fetched) + ' fetched',
  ];
  if (now.state === 'fetching') {
    parts.push(rate(1000 * now.bytes.fetched / Math.max(1, now.elapsedMillis)));
    parts.push(now.etaMillis === null ? 'time left unknown' : duration(now.etaMillis) + ' left');
  } else if (!isRunning(now)) {
    parts.push('took ' + duration(now.elapsedMillis), now.checkedEpochMillis && 'checked ' + ago(now.checkedEpochMillis));
  }
  return parts.filter(Boolean).join(' · ');
}

const origin = ({ set, state, node, startedEpochMillis, repeats }) => [
  set.name, set.keep && state !== 'cancelled' && 'kept', set.pin && 'pinned',
  set.replicas > 1 && set.replicas + ' replicas', set.ttlSeconds > 0 && 'for ' + duration(1000 * set.ttlSeconds),
  set.freshness && 'freshness ' + set.freshness, set.schedule && state !== 'cancelled' && 'at ' + set.schedule, set.dryRun && 'dry run', set.verify && 'verification',
  node && 'on ' + node, 'started ' + ago(startedEpochMillis), repeats.length > 1 && repeats.length + ' runs',
].filter(Boolean).join(' · ');

export function card({ set }) {
  const [badge, title, where] = [pill(), h('h3', { class: 'mono' }), h('span', { class: 'sub' })];
  const bar = meter('Progress of the warm-up of ' + names(set.paths));
  const facts = h('p', { class: 'hint' });
  const failures = h('ul', { class: 'failures' });
  const more = h('details', {}, h('summary', { class: 'problem' }), failures);
  const buttons = [h('button', { type: 'button' }), h('button', { type: 'button' })];
  const actions = h('div', { class: 'view-actions', role: 'group', 'aria-label': 'Warm-up of ' + names(set.paths) }, buttons);
  return {
    element: h('li', { class: 'card task warmup', 'data-warmup': set.name },
      h('div', { class: 'task-head' }, badge, title, where, actions), bar.element, facts, more),
    update(now) {
      const isEmpty = now.state === 'not_found';
      const tone = isRunning(now) ? 'info' : isEmpty ? 'warn' : TONES[now.state];
      showPill(badge, words(now.state), tone);
      text(title, names(now.set.paths));
      text(where, origin(now));
      where.title = exact(now.startedEpochMillis);
      const part = now.state === 'complete' ? 100 : 100 * now.bytes.resident / (now.bytes.total || 1);
      bar.update(part, percent(part) + (now.isListed ? '' : ' so far'), tone);
      bar.element.hidden = isEmpty;
      text(facts, summary(now));
      [pauseOrRun(now), cancelOrRemove(now)].forEach(([label, run], at) => {
        text(buttons[at], label);
        buttons[at].onclick = run;
      });
      more.hidden = isEmpty || now.failures === 0;
      text(more.firstElementChild, counted(now.failures, 'failure'));
      keyed(failures, now.firstFailures, one => one.path + ' ' + one.reason, one => ({
        element: h('li', {}, h('span', { class: 'mono', text: one.path }), ' ' + one.reason),
        update() {},
      }));
    },
  };
}

export function warmups() {
  const [current, earlier] = [h('ul', { class: 'tasks' }), h('ul', { class: 'tasks' })];
  const folded = h('details', { class: 'earlier', hidden: true }, h('summary'), earlier);
  const empty = h('p', { class: 'card empty-card', hidden: true, text: 'No warm-up has run in the last hour. A warm-up puts a model on the SSDs before its job starts.' });
  const start = h('button', { type: 'button', class: 'primary', text: 'Start a warm-up…', onclick: () => startWarmup('') });
  return {
    element: h('div', {},
      h('div', { class: 'view-head' }, h('h1', { text: 'Warm-ups' }), h('div', { class: 'view-actions' }, start)), empty, current, folded),
    update(state) {
      const old = state.warmups.filter(one => !isCurrent(one));
      keyed(current, state.warmups.filter(isCurrent), one => one.set.name, card);
      keyed(earlier, old, one => one.set.name, card);
      empty.hidden = current.children.length > 0;
      folded.hidden = old.length === 0;
      text(folded.firstElementChild, counted(old.length, 'earlier warm-up'));
    },
  };
}
