// Users' values, decoded for reading. The result is always text, never markup.

import { parse } from './api.js';
import { h } from './dom.js';
import { shorten, visible } from './format.js';
import { block, code } from './parts.js';

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const printable = byte => byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;

/** UTF-8 as it is. In other bytes, each that is not printable ASCII becomes \xNN. */
export function fromBase64(base64) {
  const bytes = Uint8Array.from(atob(base64), character => character.charCodeAt(0));
  try {
    return utf8.decode(bytes);
  } catch {
    return Array.from(bytes, printable).join('');
  }
}

export const toBase64 = text => btoa(Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join(''));

/** JSON without needless escapes such as \u00e9. Other text stays as it is. */
export function readable(text, indent = 0) {
  try {
    return JSON.stringify(parse(text), null, indent);
  } catch {
    return text;
  }
}

export const valueBlock = text => block(readable(text, 2));

/** A decoded value, with its exact text at hand where that differs. */
export const storedValue = text => [
  valueBlock(text),
  readable(text, 2) !== text && h('details', {}, h('summary', {}, h('small', {}, 'As stored')), block(text)),
];

/** A value on one line. A long one opens to its indented form. */
export function value(text) {
  const line = readable(text);
  return shorten(line) === line ? code(line) : h('details', {}, h('summary', {}, code(shorten(line))), valueBlock(text));
}

const fieldsShown = 12;

function objectIn(text) {
  try {
    const json = parse(text);
    return json !== null && Object.getPrototypeOf(json) === Object.prototype ? json : null;
  } catch {
    return null;
  }
}

/** A small object as its names and values. Any other value is one line. */
export function fields(text) {
  const entries = Object.entries(objectIn(text) ?? {});
  return entries.length === 0 || entries.length > fieldsShown ? value(text) : h('dl', { class: 'fields' },
    entries.map(([name, each]) => h('div', {}, h('dt', {}, visible(shorten(name))), h('dd', {}, value(JSON.stringify(each))))));
}

/** The data of an event in the form of the HTTP API, as text. */
export const dataOf = ({ data, encoding }) => encoding === 'base64' ? fromBase64(data) : JSON.stringify(data ?? null);
