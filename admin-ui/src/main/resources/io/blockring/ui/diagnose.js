// What `cachectl doctor` says. The doctor asks every node, so it runs only on request.

import { post } from './api.js';
import { h, pill } from './dom.js';
import { counted, names } from './format.js';

const TONES = { failure: 'bad', warning: 'warn' };
const DOCTOR_DEADLINE = 120000;

const hint = words => h('p', { class: 'hint', text: words });

const finding = one => h('div', { class: 'task' },
  h('div', { class: 'task-head' }, pill(one.severity, TONES[one.severity]),
    h('h3', { text: names(one.nodes) + (one.targets.length ? ' → ' + names(one.targets) : '') }), h('p', { text: one.message })),
  hint(one.remedy));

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
  const checks = hint('Every node checks its clock, disks, limits, ports, buckets and certificates.');
  return {
    element: h('div', {},
      h('div', { class: 'view-head' }, h('h1', { text: 'Diagnose' })),
      h('div', { class: 'column' },
        question('doctor', 'Are the servers set up well?', checks, 'Run the doctor', examine))),
    update() {},
  };
}
