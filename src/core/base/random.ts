// The injected source of randomness. A seed makes a run repeatable.
import { randomInt, randomUUID } from 'node:crypto';

export interface Random {
  /** UUID version 4. */
  uuid(): string;
  /** Whole number from 0 to `bound - 1`. */
  integer(bound: number): number;
}

export const systemRandom: Random = {
  uuid: () => randomUUID(),
  integer: (bound) => randomInt(bound),
};

/** Deterministic generator (mulberry32); equal seeds give equal sequences. */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  const next = () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = state;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
  const hex = (digits: number) =>
    Array.from({ length: digits }, () => Math.floor(next() * 16).toString(16)).join('');
  return {
    uuid: () =>
      `${hex(8)}-${hex(4)}-4${hex(3)}-${'89ab'[Math.floor(next() * 4)]}${hex(3)}-${hex(12)}`,
    integer: (bound) => Math.floor(next() * bound),
  };
}

/**
 * Upstream's alphabet for generated names (API-405). It has no vowels, so that names do not spell
 * words.
 */
const NAME_ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

const SUFFIX_LENGTH = 5;

/** Random end of a name. */
export function nameSuffix(random: Random): string {
  // Draw one number for all letters, to save calls to the system's generator.
  let rest = random.integer(NAME_ALPHABET.length ** SUFFIX_LENGTH);
  let suffix = '';
  while (suffix.length < SUFFIX_LENGTH) {
    suffix += NAME_ALPHABET.charAt(rest % NAME_ALPHABET.length);
    rest = Math.floor(rest / NAME_ALPHABET.length);
  }
  return suffix;
}
