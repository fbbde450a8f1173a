import { expect, test } from 'vitest';
import { terminalLine } from './terminal-text.ts';

test.each([
  ['größer → 日本', 'größer → 日本'],
  ['\u001B[1;31mred\u001B[0m', 'red'],
  ['\u001B]0;title\u0007\u001B[2J', '\\x1b]0;title\\x07\\x1b[2J'],
  ['one\ntwo\tthree\rfour', 'one two three\\x0dfour'],
  ['\u009B2J\u202Etxt', '\\x9b2J\\u202etxt'],
])('terminalLine() sanitizes %j to %j', (text, shown) => {
  expect(terminalLine(text)).toBe(shown);
});
