// Programs that can't be started.
import { expect, it } from 'vitest';
import { isNotInstalled } from './command-runner.ts';

it.each([
  ['there is none', 'tool', 'ENOENT', true],
  ['a folder of the PATH is closed to us', 'tool', 'EACCES', true],
  ['it is there and may not be run', '/opt/tool', 'EACCES', false],
  ['there is no memory', 'tool', 'ENOMEM', false],
])(
  'isNotInstalled() tells a missing tool from other spawn errors: %s',
  (_case, command, code, missing) => {
    expect(isNotInstalled(command, Object.assign(new Error(code), { code }))).toBe(missing);
  },
);
