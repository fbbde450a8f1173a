// Which pods get user IDs, and that the released variants of the templates have not changed.
import { variantAnnotations, chooseUserIds, withUserIds } from 'ordinalset';
import { expect, test } from 'vitest';
import { cassandras } from './cassandra/cassandra-kind.ts';
import { podTemplatesOf as cassandraPods } from './cassandra/pod-template.ts';
import { mongodbs } from './mongodb/mongodb-kind.ts';
import { latestEquivalentVariant, podTemplatesOf as mongodbPods } from './mongodb/pod-template.ts';

const PODS = {
  MongoDB: (variant: string) =>
    mongodbPods(mongodbs.object({ name: 'shop' }, { tls: {} }), variant),
  Cassandra: (variant: string) =>
    cassandraPods(
      cassandras.object({ name: 'shop' }, { version: '5.0.9', storage: '1Gi' }),
      'a',
      variant,
    ),
};

test.each(Object.entries(PODS))(
  'a %s pod with platform-assigned user IDs sets no runAsUser, runAsGroup or fsGroup',
  (_, podsIn) => {
    const text = JSON.stringify(podsIn(withUserIds('v4', 'assigned')));
    expect(text).not.toMatch(/"(runAsUser|runAsGroup|fsGroup)"/);
    expect(text).toContain('"runAsNonRoot":true');
  },
);

test('--openshift switches to assigned user IDs only for sets that have not run yet', () => {
  const setIn = (variant: string) => ({
    apiVersion: 'v1',
    kind: 'OrdinalSet',
    metadata: { annotations: variantAnnotations(variant, {}) },
  });
  const assigned = withUserIds('v4-no-requests', 'assigned');
  expect(chooseUserIds(undefined, { hasRun: true, openshift: true })).toBe('assigned');
  expect(chooseUserIds(setIn('v3'), { hasRun: false, openshift: true })).toBe('assigned');
  expect(chooseUserIds(setIn('v3'), { hasRun: true, openshift: true })).toBe('fixed');
  expect(chooseUserIds(setIn(assigned), { hasRun: true, openshift: false })).toBe('assigned');
  expect(latestEquivalentVariant(assigned)).toBe(assigned);
});

test.each([
  ['MongoDB', 'v1', '44369df9'],
  ['MongoDB', 'v2', 'aea30c79'],
  ['MongoDB', 'v3', '9249465f'],
  ['MongoDB', 'v3-no-requests', '99d043f'],
  ['Cassandra', 'v1', 'ccece532'],
  ['Cassandra', 'v2', '47d2db38'],
] as const)(
  'the pod template hash of a %s in the variant %s has not changed since that variant was released',
  (kind, variant, hash) => {
    expect(Object.values(variantAnnotations(variant, PODS[kind](variant)))).toEqual([
      variant,
      hash,
    ]);
  },
);
