// Which controllers a list asks for.
import { expect, test } from 'vitest';
import { selectControllers } from './controller-names.ts';

const select = (list: string, hasNodes = true) => selectControllers(list, { hasNodes });

test('* is all of them, and - takes one out wherever it stands', () => {
  const all = select('*');
  expect([...all]).toEqual(expect.arrayContaining(['statefulset', 'garbage-collector']));
  const fewer = select('-statefulset, *');
  expect([...all].filter((name) => !fewer.has(name))).toEqual(['statefulset']);
});

test('names may be written as in Kubernetes, and what is not there is refused', () => {
  expect([...select('statefulset-controller')]).toEqual(['statefulset']);
  expect(() => select('*,-statefulsets')).toThrow('there is no controller named "statefulsets"');
});

test('without nodes nobody waits for their pods, unless it is asked for', () => {
  const [present, without] = [select('*'), select('*', false)];
  const forNodes = [...present].filter((name) => !without.has(name));
  expect(forNodes.length).toBeGreaterThan(0);
  expect([...select(String(forNodes), false)]).toEqual(forNodes);
});
