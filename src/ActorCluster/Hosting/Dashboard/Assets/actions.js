// Buttons that change something. The node decides whether the user may; its refusal is shown.

import { h } from './dom.js';
import { visible } from './format.js';
import { field, refresh } from './parts.js';

const waiting = 'Waiting for the answer…';

let toastTimer;

function tell(text, tone) {
  const toast = document.getElementById('toast');
  toast.replaceChildren(h('p', { class: `note ${tone}` }, text));
  clearTimeout(toastTimer);
  if (text !== waiting) {
    toastTimer = setTimeout(() => toast.replaceChildren(), tone === 'good' ? 6000 : 15_000);
  }
}

/** A form that stays as it is, with the reason, if `send` fails. If the form is gone by then, a toast gives the reason. */
export function form(send, content, buttons) {
  const problem = h('p', { class: 'note bad', role: 'alert' });
  const progress = h('small', { role: 'status' });
  let isBusy = false;
  async function onsubmit(event) {
    event.preventDefault();
    if (isBusy) {
      return;
    }
    isBusy = true;
    problem.textContent = '';
    progress.textContent = waiting;
    try {
      await send(Object.fromEntries(new FormData(event.target)));
      refresh();
    } catch (error) {
      if (problem.isConnected) {
        problem.textContent = error.message;
      } else {
        tell(error.message, 'bad');
      }
    } finally {
      isBusy = false;
      progress.textContent = '';
    }
  }
  return h('form', { class: 'stack', onsubmit }, content, problem, h('div', { class: 'buttons' }, progress, buttons));
}

/** Asks for the reason that the audit trail keeps with a change. */
export const reasonField = () => field('Reason', 'reason', '', { maxlength: 400 });

/** The report of an action that had no effect. */
export const unchanged = why => ({ text: `Nothing has changed: ${why}.`, tone: 'warn' });

/** The report of an action whose effect has yet to come, or has come only in part. */
export const pending = text => ({ text, tone: 'warn' });

/** `done` is a sentence, or makes a report of the node's response. A response that says why nothing has changed needs neither. */
function report(done, response) {
  const made = response?.unchanged ? unchanged(response.unchanged) : typeof done === 'function' ? done(response) : done;
  tell(visible(made.text ?? made), made.tone ?? 'good');
}

/** A button that acts at once: for what does no harm when it is done twice. */
export function action(label, done, send) {
  function onclick() {
    tell(waiting, 'busy');
    send().then(response => report(done, response), error => tell(error.message, 'bad')).then(refresh);
  }
  return h('button', { 'data-key': label, onclick }, label);
}

/** A button that first says what will happen, and may ask for a value. `yes` and `no` name the effects of the dialog's two buttons. */
export function confirmed(label, { question, effect, input, yes, no, done }, send) {
  function onclick() {
    const dialog = h('dialog', { 'class': 'card', 'aria-label': question }, form(
      async values => {
        const response = await send(values);
        dialog.close();
        report(done, response);
      },
      [h('h1', {}, question), h('p', {}, effect), input],
      [h('button', { type: 'button', onclick: () => dialog.close() }, no), h('button', { class: 'primary' }, yes)]));
    dialog.onclose = () => dialog.remove();
    document.body.append(dialog);
    dialog.showModal();
  }
  return h('button', { 'data-key': label, onclick }, `${label}…`);
}
