import { expect, test } from 'vitest';
import { LINUX_SIGNALS } from '../../../core/api/core/pod/stop-signals.ts';
import { stopSignalNumber } from './stop-signal.ts';

test.each([
  ['SIGRTMIN+3', 37],
  ['SIGRTMAX-14', 50],
  ['RTMIN', 34],
  ['15', 15],
  ['37', 37],
  ['QUIT', 3],
  ['sigint', 2],
  ['SIGCLD', 17],
  [undefined, 15],
  ['', 15],
  ['0', 15],
  ['65', 15],
  ['SIGRTMAX-40', 15],
  ['SIGNONSENSE', 15],
])('the stop signal %s maps to the signal number %i', (text, number) =>
  expect(stopSignalNumber(text)).toBe(number),
);

test('every stop signal that a pod may name has its own number', () => {
  const others = LINUX_SIGNALS.filter((name) => name !== 'SIGTERM');
  expect(others.filter((name) => stopSignalNumber(name) === 15)).toEqual([]);
});
