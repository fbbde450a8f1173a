// `ordinal logs`: the log of a detached server.
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { follow } from '../support/kubectl.ts';
import { ordinal, ordinalWords } from '../support/server.ts';
import { until } from '../support/until.ts';

let data: string;
let log: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'ordinal-logs-'));
  log = join(data, 'server.log');
});
afterEach(() => rmSync(data, { recursive: true }));

const logs = async (...args: string[]) =>
  (await ordinal(['logs', '--data-dir', data, ...args])).stdout;

test('logs prints the whole log, or its last lines with --tail', async () => {
  const lines = Array.from({ length: 20_000 }, (_, number) => `line ${number}\n`);
  writeFileSync(log, lines.join(''));
  expect(await logs()).toBe(lines.join(''));
  expect(await logs('--tail', '0')).toBe('');
  expect(await logs('--tail', '2')).toBe('line 19998\nline 19999\n');
  expect(await logs('--tail', '15000')).toBe(lines.slice(5000).join(''));
  expect(await logs('--tail', '99999')).toBe(lines.join(''));
});

test('logs -f prints new lines, also after the log was rotated', async () => {
  writeFileSync(log, 'one\ntwo\n');
  const argv = [...ordinalWords, 'logs', '-f', '--tail', '1', '--data-dir', data];
  const following = follow(argv, {});
  const shows = (text: string) => until(text, () => following.output() === text);
  await shows('two\n');
  appendFileSync(log, 'three\n');
  await shows('two\nthree\n');
  writeFileSync(log, 'new\n');
  await shows('two\nthree\nnew\n');
  await following.stop();
});

test('logs fails with a message if there is no log', async () => {
  const result = await ordinal(['logs', '--data-dir', data]);
  expect(result).toMatchObject({ code: 1, stdout: '' });
  expect(result.stderr).toContain('there is no log');
});
