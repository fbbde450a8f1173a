// 32-bit FNV-1 for the names of ControllerRevisions, and 128-bit FNV-1a for sorting endpoint ports.

const OFFSET_BASIS = 0x811c9dc5;
const PRIME = 0x01000193;

/** The 32-bit FNV-1 hash of the UTF-8 bytes of `text` (SS-513), as an unsigned number. */
export function fnv32(text: string): number {
  let hash = OFFSET_BASIS;
  const bytes = Buffer.from(text, 'utf8');
  // Use an index loop, because an iterator is several times slower until V8 has optimized it.
  for (let index = 0; index < bytes.length; index++) hash = Math.imul(hash, PRIME) ^ bytes[index]!;
  return hash >>> 0;
}

const SAFE_ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

/**
 * Maps each character to an alphabet without vowels, so that the result cannot spell a word.
 * Applied to the decimal digits of a hash, it produces the suffix of a name (SS-513).
 */
export function safeEncode(text: string): string {
  let encoded = '';
  for (let index = 0; index < text.length; index += 1) {
    encoded += SAFE_ALPHABET[text.charCodeAt(index) % SAFE_ALPHABET.length];
  }
  return encoded;
}

const BASE_128 = 0x6c62272e07bb014262b821756295c58dn;
const PRIME_128 = 0x1000000000000000000013bn;

/** FNV-1a of the UTF-8 bytes of `text`, 128 bit. */
export function fnv128a(text: string): bigint {
  let hash = BASE_128;
  for (const byte of Buffer.from(text)) {
    hash = BigInt.asUintN(128, (hash ^ BigInt(byte)) * PRIME_128);
  }
  return hash;
}
