import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command, Option } from 'commander';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { notInstalled, skipFor } from '../cluster/node/runtime/skip-reasons.fixture.ts';
import { completionScript } from './completion.ts';

const program = new Command('ordinal');
program.addCommand(
  new Command('up')
    .description("start it: the user's [own]")
    .addOption(new Option('--runtime <runtime>', 'how').choices(['auto', 'process']))
    .option('--data-dir <dir>', 'where')
    .option('-d, --detach', 'return [soon]'),
);
program.addCommand(new Command('shell').addArgument(new Argument('<name>').choices(['sh', 'ash'])));
program.addCommand(new Command('secret'), { hidden: true });

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'ordinal-completion-'));
  writeFileSync(join(folder, 'my file'), '');
});
afterAll(() => rmSync(folder, { recursive: true }));

const run = (shell: string, ...args: string[]) =>
  spawnSync(shell, args, { encoding: 'utf8', cwd: folder, env: { ...process.env, HOME: folder } });

/** What bash offers for the last of the words. */
function bash(...words: string[]): string[] {
  const list = words.map((word) => `'${word}'`).join(' ');
  const script = `${completionScript('bash', program)}
COMP_WORDS=(ordinal ${list}); COMP_CWORD=${words.length}; _ordinal; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout, stderr } = run('bash', '-c', script);
  expect(stderr).toBe('');
  return stdout.split('\n').filter((line) => line !== '');
}

const has = (shell: string) => run(shell, '-c', 'true').status === 0;

/** Asks a shell that this machine may lack. */
function testIn(shell: string, name: string, body: () => void): void {
  test(
    `shell completion in ${shell} gives the expected suggestions for: ${name}`,
    skipFor(notInstalled(has(shell) ? [] : [shell])),
    body,
  );
}

testIn('bash', 'commands, options, choices and files', () => {
  expect(bash('')).toEqual(['up', 'shell', 'help', '--help', '--version']);
  expect(bash('u')).toEqual(['up']);
  expect(bash('up', '--d')).toEqual(['--data-dir', '--detach']);
  expect(bash('up', '--runtime', '')).toEqual(['auto', 'process']);
  expect(bash('up', '--data-dir', 'my')).toEqual(['my file']);
  expect(bash('shell', 'a')).toEqual(['ash']);
});

testIn('fish', 'commands, options and choices', () => {
  const offered = (line: string) => {
    const script = `${completionScript('fish', program)}\ncomplete -C '${line}'`;
    const { stdout, stderr } = run('fish', '--no-config', '-c', script);
    expect(stderr).toBe('');
    return stdout.split('\n').flatMap((entry) => entry.split('\t')[0] || []);
  };
  expect(offered('ordinal ').toSorted()).toEqual(['help', 'shell', 'up']);
  expect(offered('ordinal up --d')).toEqual(['--data-dir', '--detach']);
  expect(offered('ordinal up --runtime ')).toEqual(['auto', 'process']);
  expect(offered('ordinal shell a')).toContain('ash');
});

testIn('zsh', 'the script is sound, and offers commands', () => {
  writeFileSync(join(folder, 'ordinal.zsh'), completionScript('zsh', program));
  const script = `autoload -U compinit; compinit -u -d ${folder}/dump; source ./ordinal.zsh
_describe() { print -rl -- "\${(P)2[@]}" }
words=(ordinal ''); CURRENT=2; _ordinal
_arguments() { print -rl -- "$@" }
words=(ordinal up ''); CURRENT=3; _ordinal`;
  const { stdout, stderr } = run('zsh', '-f', '-c', script);
  expect(stderr).toBe('');
  expect(stdout).toContain('up:start it: the user’s [own]\n');
  expect(stdout).toContain('--runtime[how]:value:(auto process)\n');
  expect(stdout).toContain('--detach[return \\[soon\\]]\n');
});
