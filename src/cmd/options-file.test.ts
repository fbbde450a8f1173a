import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { expect, onTestFinished, test } from 'vitest';
import { applyOptionsFile } from './options-file.ts';

function read(content: string | Buffer, flags: string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-options-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'check.yaml');
  writeFileSync(file, content);
  const command = new Command();
  for (const name of ['config', 'workload', 'write', 'read', 'version', 'values']) {
    command.option(`--${name} <value>`);
  }
  command.parse(['--config', file, ...flags], { from: 'user' });
  const result = applyOptionsFile(command, new Command().option('--nodes <n>'));
  const { config: _, ...options } = command.opts();
  return { options, accepted: result?.accepted };
}

test.each([
  ['write: w\nread: r', ['--read', 'other'], { write: 'w', read: 'other' }],
  ['write: w\nread: r', ['--workload', 'redis'], { workload: 'redis' }],
  ['workload: redis', ['--write', 'w', '--read', 'r'], { write: 'w', read: 'r' }],
  ['nodes: 4\nversion: 1.2.3', [], { version: '1.2.3' }],
  ['values: https://example.com/v.yaml', [], { values: 'https://example.com/v.yaml' }],
])('the file %j with the flags %j', (yaml, flags, expected) => {
  expect(read(yaml, flags).options).toEqual(expected);
});

test('accepted findings are read, also from UTF-16', () => {
  const entry = { rule: 'pvc-deleted-on-uninstall', object: 'pvc/cache', reason: 'It is a cache.' };
  const text = `\ufeffaccept:\r\n  - ${JSON.stringify(entry)}\r\n`;
  expect(read(Buffer.from(text, 'utf16le')).accepted).toEqual([entry]);
});

test.each([
  ['node: 4', 'unknown option "node"'],
  ['version: 1.10', 'version must be text; put it in quotes'],
  ['accept: [pvc-deleted-on-uninstall]', 'is not a mapping'],
  ['accept: [{ rule: pvc-deleted-on-uninstall }]', 'needs a reason'],
  ['accept: [{ rule: pvc, reason: r }]', 'needs one of the rules'],
  [
    'accept: [{ rule: pvc-deleted-on-uninstall, reason: r, objects: a/b }]',
    'unknown key "objects"',
  ],
  [
    'accept: [{ rule: pvc-deleted-on-uninstall, reason: r, object: b }]',
    'not of the form KIND/NAME',
  ],
])('%j is refused', (yaml, message) => {
  expect(() => read(yaml)).toThrow(message);
});
