import { expect, test } from 'vitest';
import { kubectlWords, nameWord } from '../../explain/plan/command.ts';
import { canRun } from './diagnosis.ts';

test("a tenant's text never becomes an option of a command that the page runs", () => {
  const name = '--server=http://127.0.0.1:1';
  expect(canRun(kubectlWords('describe', 'pv', name))).toBe(false);
  expect(kubectlWords('describe', 'pv', nameWord(name)).args).toEqual(['describe', 'pv', 'NAME']);
  expect(canRun(kubectlWords('logs', 'pod/a', '-n', 'shop', '-c', 'db', '--previous'))).toBe(true);
});
