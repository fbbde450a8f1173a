// Which versions are refused for which data.
import { expect, test } from 'vitest';
import { mongodbs } from './mongodb-kind.ts';
import { versionRefusal } from './versions.ts';

test.each([
  [{ version: '8.0.4-noble' }, '7.0', false],
  [{ version: '8.3' }, '8.0', false],
  [{ version: '8.3' }, '7.0', true],
  [{ version: '7.0' }, '8.0', true],
  [{ version: '7.0' }, '7.0/8.0', true],
  [{ version: '8' }, '8.2', false],
  [{ version: '8' }, '6.0', true],
  [{ image: 'example.com:5000/mongodb:8.3.7-ubi9' }, '7.0', true],
  [{ image: 'example.com/db:5.1' }, '6.0', false],
  [{ image: 'example.com/db:5.1', version: '8.3' }, '6.0', true],
])(
  'versionRefusal() decides whether the spec %j is refused for data with the FCV %s: %s',
  (spec, fcv, isRefused) => {
    const refusal = versionRefusal(mongodbs.object({ name: 'shop' }, spec), '8.0', [fcv]);
    expect(refusal !== undefined).toBe(isRefused);
  },
);
