import { expect, test } from 'vitest';
import { changedFields } from '../changed-fields.ts';
import type { JsonObject } from '../object.ts';
import { mergeManifest } from './merge-manifest.ts';

const container = (name: string, env: readonly string[]) => ({
  name,
  env: env.map((entry) => ({ name: entry, value: '1' })),
});
const podOf = (containers: object[], metadata: object = {}) =>
  ({ metadata, spec: { containers } }) as unknown as JsonObject;

/** The live object after the manifest `before` was followed by `manifest`. */
const apply = (live: JsonObject, applied: JsonObject, wanted: JsonObject) =>
  mergeManifest({ applied, wanted, live }, { kind: 'Pod' });

test('fields that were removed from the manifest are deleted, and fields that other clients set are kept', () => {
  const before = podOf([container('a', ['X', 'Y']), container('b', [])], { labels: { l: '1' } });
  const live = podOf(
    [container('a', ['X', 'Y', 'OTHER']), container('b', []), container('c', [])],
    {
      labels: { l: '1', other: '1' },
      finalizers: ['x.io/other'],
    },
  );
  const after = apply(live, before, podOf([container('a', ['Y'])]));
  expect(after).toEqual(
    podOf([container('a', ['Y', 'OTHER']), container('c', [])], {
      finalizers: ['x.io/other'],
    }),
  );
});

test('lists take the order of the manifest', () => {
  const before = podOf([container('a', ['X', 'Y'])]);
  expect(apply(before, before, podOf([container('a', ['Y', 'X'])]))).toEqual(
    podOf([container('a', ['Y', 'X'])]),
  );
});

test('a port for both TCP and UDP keeps its node ports when the manifest swaps the two', () => {
  const tcp = { port: 53 };
  const udp = { port: 53, protocol: 'UDP' };
  const stored = [
    { ...tcp, protocol: 'TCP', nodePort: 30_001 },
    { ...udp, nodePort: 30_002 },
  ];
  const service = (ports: JsonObject[]) => ({ spec: { ports } });
  const versions = {
    applied: service([tcp, udp]),
    wanted: service([udp, tcp]),
    live: service(stored),
  };
  expect(mergeManifest(versions, { kind: 'Service' })).toEqual(service(stored.toReversed()));
});

test('an unchanged manifest with a repeated variable leaves the order that kubectl has stored', () => {
  const manifest = podOf([container('a', ['X', 'Y', 'X'])]);
  const live = podOf([container('a', ['X', 'X', 'Y', 'OTHER'])]);
  expect(apply(live, manifest, manifest)).toEqual(live);
});

test('removing one of two variables with the same name keeps the other', () => {
  const before = podOf([container('a', ['X', 'Y', 'X'])]);
  const manifest = podOf([container('a', ['Y', 'X'])]);
  expect(apply(before, before, manifest)).toEqual(manifest);
});

test('changedFields() reports the path of each changed field, with list items identified by name', () => {
  const names = (from: object, to: object) => changedFields(from, to).map(({ field }) => field);
  const live = podOf([container('a', ['X'])], { resourceVersion: '1' });
  expect(names(live, podOf([container('a', ['X'])], { resourceVersion: '2' }))).toEqual([]);
  expect(names(live, podOf([container('a', ['X', 'Y']), container('b', [])]))).toEqual([
    'spec.containers[a].env[Y]',
    'spec.containers[b]',
  ]);
  const swapped = podOf([container('b', []), container('a', [])]);
  expect(names(podOf([container('a', []), container('b', [])]), swapped)).toEqual([
    'spec.containers',
  ]);
});
