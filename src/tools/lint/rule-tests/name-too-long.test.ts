import { expect, test } from 'vitest';
import { deployment, linesOf, set } from '../manifests.fixture.ts';

const found = linesOf('name-too-long');

test('SS-122: a set name longer than 52 characters is an error, or a warning if the set already exists', () => {
  const long = [set('a'.repeat(53))];
  expect(found({ current: long })).toMatch(/^error: .*53 characters/);
  expect(found({ previous: long, current: long })).toMatch(/^warning/);
  expect(found({ current: [set('a'.repeat(52)), deployment('a'.repeat(60))] })).toBe('');
});
