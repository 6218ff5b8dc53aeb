// Buttons that change something. The node decides whether the user may; its refusal is shown.

import { h } from './dom.js';
import { field, refresh } from './parts.js';

const waiting = 'Waiting for the answer…';

let toastTimer;

function tell(text, tone) {
  const toast = document.getElementById('toast');
  toast.replaceChildren(h('p', { class: `note ${tone}` }, text));
  clearTimeout(toastTimer);
  if (text !== waiting) {
    toastTimer = setTimeout(() => toast.replaceChildren(), tone === 'bad' ? 15_000 : 4000);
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

/** A button that acts at once: for what does no harm when it is done twice. */
export function action(label, done, send) {
  function onclick() {
    tell(waiting, 'busy');
    send().then(() => tell(done, 'good'), error => tell(error.message, 'bad')).then(refresh);
  }
  return h('button', { 'data-key': label, onclick }, label);
}

/** A button that first says what will happen, and may ask for a value. */
export function confirmed(label, { question, effect, input, done }, send) {
  function onclick() {
    const dialog = h('dialog', { 'class': 'card', 'aria-label': question }, form(
      async values => {
        await send(values);
        dialog.close();
        tell(done, 'good');
      },
      [h('h1', {}, question), h('p', {}, effect), input],
      [h('button', { type: 'button', onclick: () => dialog.close() }, 'Back'), h('button', { class: 'primary' }, label)]));
    dialog.onclose = () => dialog.remove();
    document.body.append(dialog);
    dialog.showModal();
  }
  return h('button', { 'data-key': label, onclick }, `${label}…`);
}
