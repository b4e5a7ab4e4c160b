// The page: which view is shown, the state of the cluster that all views draw, the line to the node.

import { get, hasToken, listen, onUnauthorized, setToken } from './api.js';
import { askForToken } from './dialog.js';
import { showPill, text } from './dom.js';
import { setClusterTime } from './format.js';
import { browse } from './browse.js';
import { diagnose } from './diagnose.js';
import { mirrors } from './mirrors.js';
import { node } from './node.js';
import { answers, assessed, nodes } from './nodes.js';
import { overview } from './overview.js';
import { merged, warmups } from './warmups.js';

const HOUR = 3600e3;
const HEALTH = { ok: ['healthy', 'ok'], degraded: ['degraded', 'warn'], readers_affected: ['readers affected', 'bad'] };

const element = id => document.getElementById(id);
const views = { overview: overview(), nodes: nodes(), node: node(), browse: browse(), warmups: warmups(), mirrors: mirrors(), diagnose: diagnose() };
const state = { status: null, nodes: [], warmups: [], points: [], stepMillis: 5000 };
const byTime = new Map();
let shown = null;
let isDue = false;

function keepPoints(history) {
  state.stepMillis = history.stepMillis;
  for (const point of history.points) byTime.set(point.epochMillis, point);
  const newest = Math.max(...byTime.keys());
  for (const at of byTime.keys()) if (at < newest - HOUR) byTime.delete(at);
  state.points = [...byTime.values()].sort((a, b) => a.epochMillis - b.epochMillis);
}

// The whole hour, asked for once on each connection: each poll brings the last seconds only.
async function readHistory() {
  try {
    const history = await get('history');
    byTime.clear();
    keepPoints(history);
    draw();
  } catch {
    // The next poll shows a node that cannot be reached.
  }
}

function onDocuments(documents) {
  state.status = documents.status;
  setClusterTime(documents.status.stats.epochMillis);
  state.nodes = assessed(documents.nodes.nodes, documents.status.problems);
  state.warmups = merged(documents.warmups.warmups);
  keepPoints(documents.history);
  draw();
}

function health() {
  if (lineState === 'lost') return ['unknown', 'none'];
  const isSilent = node => node.state === 'alive' && !answers(node);
  if (state.status.health === 'ok' && state.nodes.some(isSilent)) return ['answers missing', 'warn'];
  return HEALTH[state.status.health];
}

// Once per frame, whatever has come; a hidden tab draws nothing.
function draw() {
  if (isDue) return;
  isDue = true;
  requestAnimationFrame(() => {
    isDue = false;
    if (!state.status) return;
    const name = state.status.cluster.toLowerCase() === 'blockring' ? '' : state.status.cluster;
    text(element('cluster'), name);
    document.title = (name && name + ' · ') + 'Blockring';
    showPill(element('health'), ...health());
    shown.update(state);
  });
}

function decoded(address) {
  try {
    return decodeURIComponent(address);
  } catch {
    return address; // Somebody has typed a name with a percent sign.
  }
}

function route() {
  const [path, search] = location.hash.slice(1).split('?');
  const [, name, ...rest] = path.split('/');
  const view = Object.hasOwn(views, name) ? name : 'overview';
  if (shown !== views[view]) {
    shown?.hide?.();
    shown = views[view];
    element('view').replaceChildren(shown.element);
    window.scrollTo(0, 0);
  }
  for (const link of document.querySelectorAll('nav [data-view]')) {
    if (link.dataset.view === (shown.tab || view)) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  shown.show?.(decoded(rest.join('/')), new URLSearchParams(search));
  if (state.status) shown.update(state);
}

let lineState = 'connecting';
let countdown = 0;

function onState(now, { reason, retryAt }) {
  if (now === 'live' && lineState !== 'live') readHistory();
  if (now !== 'connecting' || lineState !== 'lost') lineState = now;
  document.body.dataset.line = lineState;
  element('live').dataset.state = lineState;
  text(element('live'), lineState === 'live' ? 'live from ' + (state.status?.answeringNode || 'node') : lineState === 'lost' ? 'not connected' : 'connecting');
  element('logout').hidden = !hasToken();
  element('banner').hidden = lineState !== 'lost';
  draw();
  clearInterval(countdown);
  if (now === 'lost' && !retryAt) {
    text(element('banner-text'), 'No stats from this node: ' + reason + '.');
  } else if (now === 'lost') {
    const show = () => text(element('banner-text'),
      'No stats from this node: ' + reason + '. Next try in ' + Math.max(0, Math.ceil((retryAt - Date.now()) / 1000)) + ' s.');
    show();
    countdown = setInterval(show, 1000);
  } else if (lineState === 'lost') {
    text(element('banner-text'), 'Trying to reach the node …');
  }
}

onUnauthorized(wasRefused => {
  if (state.status) onState('lost', { reason: 'it asks for a token' });
  return askForToken(wasRefused, setToken);
});
const focusView = () => element('view').focus({ preventScroll: true });
window.addEventListener('hashchange', () => {
  route();
  focusView();
});
document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault(); // The address names the view, so it must stay.
  focusView();
});
route();
const line = listen(onDocuments, onState);
element('banner-retry').addEventListener('click', () => line.retryNow());
element('logout').addEventListener('click', () => {
  setToken(null);
  location.reload();
});
