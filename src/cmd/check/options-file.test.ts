import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { expect, onTestFinished, test } from 'vitest';
import { applyOptionsFile } from './options-file.ts';

function optionsOf(yaml: string, flags: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-options-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'check.yaml');
  writeFileSync(file, yaml);
  const command = new Command();
  for (const name of ['config', 'workload', 'write', 'read']) command.option(`--${name} <value>`);
  applyOptionsFile(command.parse(['--config', file, ...flags], { from: 'user' }));
  const { config: _, ...options } = command.opts();
  return options;
}

test.each([
  ['write: w\nread: r', ['--read', 'other'], { write: 'w', read: 'other' }],
  ['write: w\nread: r', ['--workload', 'redis'], { workload: 'redis' }],
  ['workload: redis', ['--write', 'w', '--read', 'r'], { write: 'w', read: 'r' }],
])('the file %j with the flags %j', (yaml, flags, expected) => {
  expect(optionsOf(yaml, flags)).toEqual(expected);
});
