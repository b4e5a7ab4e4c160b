// Questions to the person: modal dialogs, and the form for the token.

import { h } from './dom.js';

const TYPING_PAUSE = 400;

let number = 0;

export const field = (label, control) => h('label', { class: 'field' }, label, control);

export const checkbox = (name, label, attributes) => h('label', { class: 'check' }, h('input', { type: 'checkbox', name, ...attributes }), label);

// Shows what an action would do. load() gives the elements, and runs again when the input changes.
export function preview(load, input) {
  const element = h('div', { class: 'preview', role: 'status' });
  let turn = 0;

  async function refresh(confirm, pause) {
    const mine = ++turn;
    confirm.disabled = true;
    const invalid = input?.validationMessage;
    element.hidden = input?.value === '';
    element.replaceChildren(h('p', { class: 'hint', text: invalid || 'Asking the cluster …' }));
    await new Promise(resolve => setTimeout(resolve, pause));
    if (invalid || mine !== turn) return;
    try {
      const parts = await load();
      if (mine !== turn) return;
      element.replaceChildren(...parts);
      confirm.disabled = false;
    } catch (problem) {
      if (mine === turn) element.replaceChildren(h('p', { class: 'problem', text: problem.message }));
    }
  }

  return {
    element,
    // Enables the button only while the preview of the current input is shown.
    guard(confirm) {
      input?.addEventListener('input', () => refresh(confirm, TYPING_PAUSE));
      refresh(confirm, 0);
    },
  };
}

// Opens a dialog. A consequence is a preview(). submit(formData) may throw: its message is shown and the dialog stays.
export function ask({ title, body, consequence, action, tone, submit, cancel = 'Cancel' }) {
  return new Promise(resolve => {
    const id = 'dialog-' + ++number;
    const problem = h('p', { class: 'problem', role: 'alert' });
    const confirm = h('button', { type: 'submit', class: tone === 'danger' ? 'danger' : 'primary', text: action });
    const form = h('form', { method: 'dialog' },
      h('h2', { id, text: title }),
      body,
      consequence?.element,
      problem,
      h('div', { class: 'dialog-actions' },
        cancel ? h('button', { type: 'button', class: 'quiet', text: cancel, onclick: () => close(false) }) : null,
        confirm));
    const dialog = h('dialog', { 'aria-labelledby': id }, form);

    function close(done) {
      dialog.close();
      dialog.remove();
      resolve(done);
    }

    form.addEventListener('submit', async event => {
      event.preventDefault();
      confirm.disabled = true;
      problem.textContent = '';
      try {
        await submit(new FormData(form));
        close(true);
      } catch (error) {
        problem.textContent = error.message;
        confirm.disabled = false;
      }
    });
    dialog.addEventListener('cancel', event => {
      event.preventDefault();
      if (cancel) close(false);
    });
    dialog.addEventListener('close', () => close(false)); // A browser obeys a repeated Escape in any case.
    document.body.append(dialog);
    dialog.showModal();
    dialog.querySelector('[autofocus]')?.focus();
    consequence?.guard(confirm);
  });
}

// The form that every 401 leads to.
export function askForToken(wasRefused, keep) {
  const token = h('input', {
    type: 'password', name: 'token', autocomplete: 'off', spellcheck: 'false', required: true, autofocus: true, id: 'token',
    pattern: ' *[!-~]+ *', title: 'A token has only visible ASCII characters.',
  });
  return ask({
    title: 'This cluster asks for a token',
    body: [
      wasRefused ? h('p', { class: 'problem', text: 'The token was refused.' }) : null,
      field('Bearer token of the admin API', token),
      h('p', { class: 'hint', text: 'It is kept in this tab only and forgotten when the tab is closed.' }),
    ],
    action: 'Continue',
    cancel: null,
    submit: async () => keep(token.value.trim()),
  });
}

let hide = 0;

// A short word about what has just been done.
export function toast(message, tone) {
  const place = document.getElementById('toast');
  place.textContent = message;
  place.dataset.tone = tone || 'ok';
  place.classList.add('is-shown');
  clearTimeout(hide);
  hide = setTimeout(() => place.classList.remove('is-shown'), tone === 'bad' ? 8000 : 4000);
}
