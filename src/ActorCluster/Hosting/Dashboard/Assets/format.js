// Numbers, times and users' data as text.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const rough = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

export const number = value => typeof value === 'number' ? (value < 100 ? rough : whole).format(value) : '–';

export const counted = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;

function scaled(value, units) {
  const [unit, size] = Object.entries(units).findLast(([, each], i) => i === 0 || value >= each);
  return typeof value === 'number' ? `${rough.format(value / size)} ${unit}` : '–';
}

export const bytes = count => scaled(count, { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 });

export const duration = ms => scaled(ms, { ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 });

/** In the browser's time zone; with the date unless that is today. */
export function time(at) {
  const local = date => new Date(date - date.getTimezoneOffset() * 60_000).toISOString().split(/[T.]/);
  const [day, clock] = local(new Date(at));
  return day === local(new Date())[0] ? clock : `${day} ${clock}`;
}

export const shorten = (text, length = 160) => text.length > length ? `${text.slice(0, length).toWellFormed()}…` : text;

const escaped = character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Shows control characters, and those that turn the direction of writing, as escapes. */
export const visible = text => text.replace(/[\0-\x08\x0b\x0c\x0e-\x1f\x7f\u202a-\u202e\u2066-\u2069]/g, escaped);

/** Shows as escapes what makes two keys look the same: a space at either end, other white space, and characters without width. */
export const distinct = key => key.replace(/^ | $|[^\S ]|[\x80-\x9f\xad\u200b\u200e\u200f\u2060]/g, escaped);
