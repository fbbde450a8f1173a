// Where on the page one is, kept after the # of its address: back, forward and reload work.
import { signal } from '@preact/signals';
import type { Ref } from '../protocol.ts';

function read(): readonly string[] {
  try {
    return location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  } catch {
    return [''];
  }
}

/** `['volumes']`, `['StatefulSet', 'shop', 'pg', 'logs']`. */
export const place = signal(read());
addEventListener('hashchange', () => (place.value = read()));

/** What is typed into the search field. */
export const search = signal('');

export const linkTo = (...words: readonly string[]): string =>
  `#/${words.map(encodeURIComponent).join('/')}`;

export const wordsOf = ({ kind, namespace, name }: Ref): string[] => [kind, namespace, name];

export const refOf = ({ kind, namespace, name }: Ref): Ref => ({ kind, namespace, name });

export function go(...words: readonly string[]): void {
  location.hash = linkTo(...words);
  place.value = read();
}
