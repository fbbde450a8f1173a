import { expect, test } from 'vitest';
import { decodeText } from './text-encoding.ts';

const text = 'city: Köln 😀\n';
const little = Buffer.from(`\ufeff${text}`, 'utf16le');

test.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16, as PowerShell writes it', little],
  ['UTF-16 of the other order', Buffer.from(little).swap16()],
])('a text (%s) is decoded', (_, bytes) => {
  expect(decodeText(bytes)).toBe(text);
});

test('text in an unsupported encoding is refused with the line number', () => {
  const latin1 = Buffer.from('a: 1\ncity: Köln\n', 'latin1');
  expect(() => decodeText(latin1)).toThrow('has characters in line 2 that are not UTF-8');
  expect(() => decodeText(little.subarray(0, -1))).toThrow('is damaged; save it as UTF-8');
});
