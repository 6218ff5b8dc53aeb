// Buttons that change something. The node decides whether the user may; its refusal is shown.

import { h } from './dom.js';
import { refresh } from './parts.js';

let toastTimer;

function tell(text, tone) {
  const toast = document.getElementById('toast');
  toast.replaceChildren(h('p', { class: `note ${tone}` }, text));
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => toast.replaceChildren(), tone === 'bad' ? 15_000 : 4000);
}

/** A form that stays as it is, with the reason, if `send` fails. */
export function form(send, content, buttons) {
  const problem = h('p', { class: 'note bad', role: 'alert' });
  let isBusy = false;
  async function onsubmit(event) {
    event.preventDefault();
    if (isBusy) {
      return;
    }
    isBusy = true;
    try {
      await send(Object.fromEntries(new FormData(event.target)));
      refresh();
    } catch (error) {
      problem.textContent = error.message;
    } finally {
      isBusy = false;
    }
  }
  return h('form', { class: 'stack', onsubmit }, content, problem, h('div', { class: 'buttons' }, buttons));
}

/** A button that acts at once: for what does no harm when it is done twice. */
export function action(label, done, send) {
  const onclick = () => send().then(() => tell(done, 'good'), error => tell(error.message, 'bad')).then(refresh);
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
