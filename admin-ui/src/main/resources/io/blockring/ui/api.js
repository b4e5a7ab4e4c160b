// The admin API: requests, the token, and the state of the cluster.

const TOKEN = 'blockring-token';
// A node gives up after 30 s, and says why.
const DEADLINE = 35000;

export class ApiError extends Error {
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

let askForToken = () => Promise.reject(new ApiError(401, 'denied', 'a token is needed'));
let asking = null;

// What to do on 401: resolves when there is a token to try.
export function onUnauthorized(handler) {
  askForToken = handler;
}

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;

export function setToken(token) {
  if (token) sessionStorage.setItem(TOKEN, token);
  else sessionStorage.removeItem(TOKEN);
}

function headers(extra) {
  const token = sessionStorage.getItem(TOKEN);
  return token ? { ...extra, Authorization: 'Bearer ' + token } : extra;
}

// Everyone who meets a 401 waits for one answer to one form.
function login(usedToken) {
  if (!window.isSecureContext) {
    throw new ApiError(401, 'denied', 'the token would travel in clear: open this page with https://, or through a tunnel from 127.0.0.1');
  }
  if (sessionStorage.getItem(TOKEN) !== usedToken) return Promise.resolve();
  asking ||= askForToken(usedToken !== null).finally(() => { asking = null; });
  return asking;
}

async function send(path, options) {
  for (;;) {
    const usedToken = sessionStorage.getItem(TOKEN);
    const response = await fetch('/api/v1/' + path, {
      ...options, signal: options.signal || AbortSignal.timeout(options.deadline || DEADLINE),
      headers: headers(options.headers || {}), cache: 'no-store', credentials: 'omit', redirect: 'error',
    });
    if (response.status !== 401) return response;
    await response.body?.cancel();
    await login(usedToken);
  }
}

async function failure(response) {
  let error = {};
  try {
    error = (await response.json()).error || {};
  } catch {
    // Something between us and the node answered: its status is all there is.
  }
  return new ApiError(response.status, error.code || 'http', error.message || 'the node answered ' + response.status);
}

async function json(path, options) {
  let response;
  try {
    response = await send(path, options);
  } catch (problem) {
    if (problem instanceof ApiError || problem.name === 'AbortError') throw problem;
    throw new ApiError(0, 'unreachable', 'the node cannot be reached');
  }
  if (!response.ok) throw await failure(response);
  return response.json();
}

export const get = (path, signal) => json(path, { signal });

export const post = (path, body, deadline) => json(path, {
  method: 'POST', body: JSON.stringify(body), deadline,
  headers: { 'content-type': 'application/json', ...(deadline && { 'x-blockring-deadline-millis': deadline }) },
});

export const remove = path => json(path, { method: 'DELETE' });

// Returns a function that asks for a document, unless its last request is still under way.
export function repeated(path, onAnswer, onFailure) {
  let request = null;
  return () => {
    request ||= get(path).then(onAnswer, onFailure).finally(() => { request = null; });
  };
}

export const query = parameters => new URLSearchParams(parameters).toString();

const EVERY = 1000;
const LONGEST_PAUSE = 15000;
const SILENCE = 12000;
const DOCUMENTS = { status: 'status', nodes: 'nodes', warmups: 'warmups', history: 'history?seconds=20' };

// Asks for the state of the cluster every second until the page goes away. Calls onDocuments(all by name) and
// onState(state, {reason, retryAt}).
export function listen(onDocuments, onState) {
  let pause = EVERY;
  let timer = 0;
  let wake = () => {};

  const sleep = millis => new Promise(resolve => {
    wake = resolve;
    timer = setTimeout(resolve, millis);
  });

  async function once() {
    const names = Object.keys(DOCUMENTS);
    const signal = AbortSignal.timeout(SILENCE);
    const documents = await Promise.all(names.map(name => get(DOCUMENTS[name], signal)));
    onDocuments(Object.fromEntries(names.map((name, at) => [name, documents[at]])));
  }

  async function run() {
    onState('connecting', {});
    for (;;) {
      try {
        await once();
        pause = EVERY;
        onState('live', {});
        await sleep(EVERY);
      } catch (problem) {
        const reason = problem instanceof ApiError ? problem.message : 'the node has sent nothing for ' + SILENCE / 1000 + ' s';
        const wait = pause * (0.8 + Math.random() * 0.4);
        onState('lost', { reason, retryAt: Date.now() + wait });
        await sleep(wait);
        pause = Math.min(pause * 2, LONGEST_PAUSE);
        onState('connecting', {});
      }
    }
  }

  run();
  return {
    retryNow() {
      clearTimeout(timer);
      pause = EVERY;
      wake();
    },
  };
}
