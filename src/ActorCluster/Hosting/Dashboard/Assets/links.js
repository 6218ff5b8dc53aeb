// Links to the things that have a view. That view's request checks the user's permission.

import { distinct, number, shorten, visible } from './format.js';
import { code, link } from './parts.js';
import { fromBase64, toBase64 } from './values.js';

const base64Url = base64 => base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

export const binaryKeyLink = base64 => link(code(shorten(distinct(fromBase64(base64)))), 'key', { key: base64Url(base64) });

export const keyLink = key => binaryKeyLink(toBase64(key));

export const topicLink = name => link(visible(name), 'topic', { name });

export const streamLink = (name, key) => link(visible(shorten(distinct(key))), 'stream', { name, key });

export const eventLink = (name, offset, content = `offset ${number(offset)}`) => link(content, 'explain', { topic: name, offset });

/** A workflow instance or an entity. */
export const instanceLink = id => link(visible(id), id.startsWith('@') ? 'entity' : 'workflow', { id });
