// What `cachectl why` and `cachectl doctor` say. Both ask every node, so they run only on request.

import { get, post, query } from './api.js';
import { h, pill, withCommands } from './dom.js';
import { counted, duration, names } from './format.js';

const TONES = { failure: 'bad', warning: 'warn' };
const DOCTOR_DEADLINE = 120000;

const hint = words => h('p', { class: 'hint', text: words });

async function explain(path) {
  const report = await get('reads?' + query(path ? { path } : {}));
  const silent = names(report.unanswered.map(one => one.node));
  return [
    h('h3', { text: report.verdict }),
    ...report.evidence.map(hint),
    h('p', {}, withCommands(report.nextStep)),
    hint(report.ageMillis >= 1000 ? 'This ended ' + duration(report.ageMillis) + ' ago.' : ''),
    hint(silent && 'Partial: without ' + silent),
  ];
}

const finding = one => h('div', { class: 'task' },
  h('div', { class: 'task-head' }, pill(one.severity, TONES[one.severity]),
    h('h3', { text: names(one.nodes) + (one.targets.length ? ' → ' + names(one.targets) : '') }), h('p', { text: one.message })),
  hint(one.remedy),
  one.nodes.length > 3 ? h('details', {}, h('summary', { text: 'All ' + counted(one.nodes.length, 'node') }), hint(one.nodes.join(', '))) : null);

async function examine() {
  const report = await post('doctor', {}, DOCTOR_DEADLINE);
  const found = counted(report.findings.length + report.omittedFindings, 'finding');
  return [
    h('h3', { text: report.examinedNodes + ' of ' + counted(report.nodes, 'node') + ' examined, ' + found }),
    ...report.findings.map(finding),
    hint(report.omittedFindings ? 'Only the worst findings are shown.' : ''),
  ];
}

function question(id, title, beside, action, load) {
  const answer = h('div', { class: 'task', role: 'status', id });
  const button = h('button', { type: 'submit', text: action });

  async function onsubmit(event) {
    event.preventDefault();
    button.disabled = true;
    answer.replaceChildren(hint('Asking all nodes …'));
    answer.replaceChildren(...await load().catch(problem => [h('p', { class: 'problem', text: problem.message })]));
    button.disabled = false;
  }

  return h('section', { class: 'card task' }, h('h2', { text: title }), h('form', { class: 'question', onsubmit }, beside, button), answer);
}

export function diagnose() {
  const path = h('input', { 'aria-label': 'Path', placeholder: '/VOLUME/PATH, or empty for all reads of the last 10 s', spellcheck: 'false' });
  const checks = hint('Every node checks its clock, disks, limits, ports, buckets and certificates.');
  return {
    element: h('div', {},
      h('div', { class: 'view-head' }, h('h1', { text: 'Diagnose' })),
      h('div', { class: 'column' },
        question('why', 'Why is a read or a save slow?', path, 'Explain', () => explain(path.value.trim())),
        question('doctor', 'Are the servers set up well?', checks, 'Run the doctor', examine))),
    update() {},
  };
}
