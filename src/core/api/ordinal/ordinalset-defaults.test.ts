import { expect, test } from 'vitest';
import type { AnySet } from './any-set.ts';
import { decodeErrorOf, noteNextVersion, withDefaults } from './ordinalset-defaults.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const read = withDefaults(gates);

const version = (number: number, image: unknown) =>
  ({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db', resourceVersion: String(number) },
    spec: { selector: {}, template: { spec: { containers: [{ name: 'db', image }] } } },
    status: { replicas: number },
  }) as AnySet;

function readAfter(previous: AnySet, set: AnySet): AnySet {
  read(previous);
  noteNextVersion(previous, set);
  return read(set);
}

test('versions of a set share their defaulted spec until it is edited', () => {
  const first = version(1, 'a');
  const second = version(2, 'a');
  const edited = version(3, 'b');
  expect(readAfter(first, second).spec).toBe(read(first).spec);
  expect(read(second)).toEqual(read(version(2, 'a')));
  expect(readAfter(second, edited)).toEqual(read(version(3, 'b')));
});

test('a spec that cannot be decoded is reported for each version', () => {
  expect(decodeErrorOf(readAfter(version(1, []), version(2, [])))).toContain('image');
});
