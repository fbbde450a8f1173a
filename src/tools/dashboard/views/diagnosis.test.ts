import { expect, test } from 'vitest';
import { plainKubectl, safeNameArgument } from '../../explain/plan/command.ts';
import { canRun } from './diagnosis.ts';

test('an object name that looks like an option is never passed to a command that the dashboard runs', () => {
  const name = '--server=http://127.0.0.1:1';
  expect(canRun(plainKubectl('describe', 'pv', name))).toBe(false);
  expect(plainKubectl('describe', 'pv', safeNameArgument(name)).args).toEqual([
    'describe',
    'pv',
    'NAME',
  ]);
  expect(canRun(plainKubectl('logs', 'pod/a', '-n', 'shop', '-c', 'db', '--previous'))).toBe(true);
});
