import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { auditCommand } from './commands/audit.ts';
import { checkCommand } from './commands/check.ts';
import { lintCommand } from './commands/lint.ts';
import { planCommand } from './commands/plan.ts';
import { applyOptionsFile } from './options-file.ts';

const COMMANDS = {
  audit: [auditCommand],
  check: [checkCommand, lintCommand],
  lint: [lintCommand, checkCommand],
  plan: [planCommand],
} as const;

function read(
  content: string | Buffer,
  flags: readonly string[] = [],
  name: keyof typeof COMMANDS = 'check',
) {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-options-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'check.yaml');
  writeFileSync(file, content);
  const [create, partner] = COMMANDS[name];
  const command = create();
  command.parseOptions(['--config', file, ...flags]);
  const stderr = vi.spyOn(process.stderr, 'write').mockClear().mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  const result = applyOptionsFile(command, { partner: partner?.() });
  const given = Object.entries(command.opts()).filter(
    ([key]) => key !== 'config' && /cli|config/.test(command.getOptionValueSource(key) ?? ''),
  );
  return { ...result, options: Object.fromEntries(given), warnings: stderr.mock.calls.join('') };
}

test.each([
  ['write: w\nread: r', ['--read', 'other'], { write: 'w', read: 'other' }],
  ['write: w\nread: r', ['--workload', 'redis'], { workload: 'redis' }],
  ['workload: redis', ['--write', 'w', '--read', 'r'], { write: 'w', read: 'r' }],
  ['nodes: 4\ncheck: { nodes: 5 }', [], { nodes: 5 }],
  ['check: { nodes: 5 }', ['--nodes', '6'], { nodes: 6 }],
  ['chart: a/b\ncheck: { filename: /db }', [], { filename: ['/db'] }],
  ['values: https://example.com/v.yaml', [], { values: ['https://example.com/v.yaml'] }],
])('the options file %j is merged with the flags %j', (yaml, flags, expected) => {
  expect(read(yaml, flags).options).toEqual(expected);
});

test.each([
  ['lint', { output: 'sarif' }],
  ['check', { nodes: 4 }],
  ['audit', { maxAge: 3_600_000 }],
  ['plan', { filename: ['/a', '/b'] }],
] as const)('%s reads only its own section', (name, expected) => {
  const yaml = `# options
---
lint: { output: sarif }
check: { nodes: 4, http: [] }
audit: { max-age: 1h }
plan: { filename: [/a, /b] }`;
  const { options, warnings } = read(yaml, [], name);
  expect([options, warnings]).toEqual([expected, '']);
});

test.each([
  ['check', 'output: sarif', 'top: output;'],
  ['lint', 'nodes: 4\nhttp: []', 'top: nodes, http;'],
  ['audit', 'max-age: soon\nnamespace: shop', 'top: max-age, namespace;'],
  ['plan', 'chart: a/b', 'top: chart;'],
  ['lint', 'lint: { all: true }\nlint: {}', 'key "lint" already set'],
  ['lint', 'check: {}\n---\nlint: { all: true }', 'only the first YAML document'],
] as const)('%s warns that it does not use %j', (name, yaml, warning) => {
  const { options, warnings } = read(yaml, [], name);
  expect([options, warnings]).toEqual([{}, expect.stringContaining(warning)]);
});

test('-A overrides the audit namespace from the options file', () => {
  expect(read('audit: { namespace: shop }', ['-A'], 'audit').options).toEqual({
    allNamespaces: true,
  });
});

test("findings that are accepted in a command's section apply only to that command, on top of the global ones", () => {
  const [shared, own] = ['shared', 'own'].map((reason) => ({ rule: 'pvc-deleted', reason }));
  const text = JSON.stringify({ accept: [shared], lint: { accept: [own] } });
  expect(read(text, [], 'lint').accepted).toEqual([own, shared]);
  expect(read(text, [], 'plan').accepted).toEqual([shared]);
});

test('accepted findings are read, also from UTF-16', () => {
  const entry = { rule: 'pvc-deleted-on-uninstall', object: 'pvc/cache', reason: 'It is a cache.' };
  const text = `\ufeffaccept:\r\n  - ${JSON.stringify(entry)}\r\n`;
  expect(read(Buffer.from(text, 'utf16le')).accepted).toEqual([entry]);
});

test.each([
  ['node: 4', 'unknown option "node"'],
  ['check: { max-age: 1h }', 'unknown option "max-age"'],
  ['check: { output: sarif }', 'output must be one of'],
  ['output: xml', 'output must be one of'],
  ['check: { context: prod }', 'must be given on the command line'],
  ['check: [nodes]', 'must be a mapping'],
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
])('the invalid options file %j is refused', (yaml, message) => {
  expect(() => read(yaml)).toThrow(message);
});
