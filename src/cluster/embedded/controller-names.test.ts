// Which controllers a list asks for.
import { expect, test } from 'vitest';
import { selectControllers } from './controller-names.ts';

const select = (list: string, hasNodes = true) => selectControllers(list, { hasNodes });

test('"*" selects all controllers, and "-name" removes one in any position', () => {
  const all = select('*');
  expect([...all]).toEqual(expect.arrayContaining(['statefulset', 'garbage-collector']));
  const fewer = select('-statefulset, *');
  expect([...all].filter((name) => !fewer.has(name))).toEqual(['statefulset']);
});

test("the names of Kubernetes' controllers are accepted, and an unknown name is refused", () => {
  expect([...select('statefulset-controller')]).toEqual(['statefulset']);
  expect(() => select('*,-statefulsets')).toThrow('there is no controller named "statefulsets"');
});

test('in a cluster without nodes, "*" omits the node-related controllers, which run only if listed by name', () => {
  const present = select('*');
  const without = select('*', false);
  const forNodes = [...present].filter((name) => !without.has(name));
  expect(forNodes.length).toBeGreaterThan(0);
  expect([...select(String(forNodes), false)]).toEqual(forNodes);
});
