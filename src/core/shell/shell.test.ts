import { expect, test } from 'vitest';
import { shellOf } from './shell.ts';

const named = (name: string) => shellOf({ ORDINAL_SHELL: name }, 'linux');
const sh = named('sh');
const powershell = named('powershell');
const cmd = named('cmd');

test.each([
  ['darwin', {}, sh],
  ['linux', { ORDINAL_SHELL: 'constructor' }, sh],
  ['win32', { MSYSTEM: 'MINGW64', PROMPT: '$P$G' }, sh],
  ['win32', {}, powershell],
  ['win32', { PROMPT: '$P$G', USERPROFILE: 'C:\\me', PSModulePath: 'C:\\Windows\\m' }, cmd],
  ['win32', { PROMPT: '$P$G', USERPROFILE: 'C:\\me', PSModulePath: 'C:\\me\\m' }, powershell],
] as const)('the shell is detected on %s with %j', (platform, environment, shell) => {
  expect(shellOf(environment, platform)).toBe(shell);
});

test.each([
  ['--data-dir', '--data-dir', '--data-dir', '--data-dir'],
  ['C:\\data', "'C:\\data'", 'C:\\data', 'C:\\data'],
  ['C:\\my data\\', "'C:\\my data\\'", "'C:\\my data\\'", '"C:\\my data\\\\"'],
  ["it's", "'it'\\''s'", "'it''s'", '"it\'s"'],
  ['it\u2019s', "'it\u2019s'", "'it\u2019\u2019s'", '"it\u2019s"'],
  ['a,b', 'a,b', "'a,b'", 'a,b'],
  ['=ls', "'=ls'", '=ls', '=ls'],
  ['$x&"y"', `'$x&"y"'`, `'$x&"y"'`, '"$x&""y"""'],
  ['%PATH%', '%PATH%', "'%PATH%'", '""^%"PATH"^%""'],
])('%s is quoted as one word for sh, PowerShell and cmd', (text, ...words) => {
  expect([sh, powershell, cmd].map((shell) => shell.word(text))).toEqual(words);
});

test('a variable is set in the syntax of sh, PowerShell and cmd', () => {
  expect([sh, powershell, cmd].map((shell) => shell.setVariable('A', 'b & c'))).toEqual([
    "export A='b & c'",
    "$env:A = 'b & c'",
    'set "A=b & c"',
  ]);
});

test('a counting loop is written in the syntax of sh, PowerShell and cmd', () => {
  const argv = ['kubectl', 'get', 'pod/web-$i'];
  expect([sh, powershell, cmd].map((shell) => shell.loop({ first: 0, last: 2 }, argv))).toEqual([
    'for i in $(seq 0 2); do kubectl get "pod/web-$i"; done',
    'foreach ($i in 0..2) { kubectl get "pod/web-${i}" }',
    'for /L %i in (0,1,2) do kubectl get "pod/web-%i"',
  ]);
});
