// Builds and updates elements. Strings only ever become text nodes and attribute values, so users' text stays text.

const svgTags = new Set(['svg', 'path', 'rect']);
const handlers = ['onclick', 'onsubmit', 'onkeydown'];

const isAbsent = value => value === null || value === undefined || value === false;
const nodesOf = content => [content].flat(Infinity).filter(each => !isAbsent(each))
  .map(each => each instanceof Node ? each : document.createTextNode(each));

export function h(tag, attributes = {}, ...content) {
  const element = svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (handlers.includes(name)) {
      element[name] = value;
    } else if (!isAbsent(value)) {
      element.setAttribute(name, value);
    }
  }
  element.append(...nodesOf(content));
  return element;
}

/** Changes only what differs, so that focus, selection, scroll position and typed text outlast a refresh. */
export function patch(parent, content) {
  const keyed = new Map([...parent.children].filter(child => child.dataset.key).map(child => [child.dataset.key, child]));
  const others = [...parent.childNodes].filter(child => !child.dataset?.key);
  const wanted = nodesOf(content).map(fresh => update(fresh.dataset?.key ? keyed.get(fresh.dataset.key) : others.shift(), fresh));
  const kept = new Set(wanted);
  [...parent.childNodes].filter(child => !kept.has(child)).forEach(child => child.remove());
  wanted.forEach((node, i) => {
    if (parent.childNodes[i] !== node) {
      parent.insertBefore(node, parent.childNodes[i] ?? null);
    }
  });
}

function update(old, fresh) {
  if (old?.nodeName !== fresh.nodeName) {
    return fresh;
  }
  if (old instanceof Text) {
    return old.data === fresh.data ? old : fresh;
  }
  // The user sets these two, by opening details and by resizing a text area.
  old.getAttributeNames().filter(name => !fresh.hasAttribute(name) && name !== 'open' && name !== 'style')
    .forEach(name => old.removeAttribute(name));
  [...fresh.attributes].filter(({ name, value }) => old.getAttribute(name) !== value)
    .forEach(({ name, value }) => old.setAttribute(name, value));
  handlers.forEach(name => { old[name] = fresh[name]; });
  patch(old, [...fresh.childNodes]);
  return old;
}
