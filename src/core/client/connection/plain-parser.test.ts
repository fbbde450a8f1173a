import { Socket } from 'node:net';
import { cachedDataVersionTag } from 'node:v8';
import { expect, test, vi } from 'vitest';
import type * as PlainParser from './plain-parser.ts';

test('the flags of V8 differ only while undici receives its first connection', async () => {
  // Another test of this process may have connected already.
  const fresh = `./plain-parser.ts?${vi.getRealSystemTime()}`;
  const { withPlainParser } = (await import(fresh)) as typeof PlainParser;
  const usual = cachedDataVersionTag();
  const connect = withPlainParser((_target, done) => done(null, new Socket()));
  const areUsual: boolean[] = [];
  const note = () => void areUsual.push(cachedDataVersionTag() === usual);
  const target = { hostname: '', protocol: 'http:', port: '' };
  connect(target, note);
  note();
  connect(target, note);
  expect(areUsual).toEqual([false, true, true]);
});
