import { expect, test } from 'vitest';
import { databaseOf } from './catalog.ts';
import { hasHigherMajor } from './versions.ts';

test.each([
  ['app:1.7.3', 'app:2.0.0', true],
  ['app:v9', 'app:v10-alpine', true],
  ['postgres:16.4', 'postgres:17', true],
  ['postgres:9.5', 'postgres:9.6', true],
  ['mysql:8.0.36', 'mysql:8.4', true],
  ['app:1.7.3', 'app:1.8.0', false],
  ['app:2', 'app:1', false],
  ['postgres:16.2', 'postgres:16.4', false],
  ['redis:7.0', 'redis:7.4', false],
  ['app:20261231', 'app:20270101', false],
  ['app:2026.12.31', 'app:2027.1.1', false],
  ['app:26.12.31', 'app:27.01.01', false],
  ['app:417', 'app:418', false],
  ['app:1a2b3c4', 'app:9f8e7d6', false],
  ['app:1', 'app:latest', false],
])('%s to %s is a higher major version: %s', (earlier, image, isHigher) => {
  expect(hasHigherMajor(image, earlier, databaseOf({ image }))).toBe(isHigher);
});
