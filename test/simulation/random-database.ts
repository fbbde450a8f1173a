// OrdinalSets that run a database, with any combination of what they can do, and changes of it.
import type { PersistentVolumeClaim } from '../../src/core/api/generated/types.ts';
import { type AnySet, type AnySetSpec, ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { groupVersion } from '../../src/core/api/resource-definition.ts';
import type { Random } from '../../src/core/base/random.ts';
import { IMAGES, NAMESPACE, randomPolicy } from './random-set.ts';

const NAME = 'db';
const ORDINALS_MAX = 5;
export const SIZES = ['1Gi', '2Gi', '4Gi', '8Gi'] as const;

type Draw = (random: Random) => Partial<AnySetSpec>;

const oneIn = (random: Random, bound: number) => random.integer(bound) === 0;

/** Each field by itself: a seed draws all of them, and changes some later. */
const FIELDS: Readonly<Record<string, Draw>> = {
  replicas: (random) => ({ replicas: 1 + random.integer(ORDINALS_MAX) }),
  ordinals: (random) => ({
    ordinals: {
      removed: oneIn(random, 3) ? [random.integer(ORDINALS_MAX)] : [],
      offline: oneIn(random, 3) ? [random.integer(ORDINALS_MAX)] : [],
    },
  }),
  policy: (random) => ({ podManagementPolicy: oneIn(random, 2) ? 'Parallel' : 'OrderedReady' }),
  retention: (random) => ({
    persistentVolumeClaimRetentionPolicy: { ...randomPolicy(random), whenDeleted: 'Retain' },
  }),
  quorum: (random) => ({ minAvailable: ['Majority', 'Majority', 1, 2][random.integer(4)]! }),
  ready: (random) => ({ minReadySeconds: random.integer(4) }),
  paused: (random) => ({ paused: oneIn(random, 6) }),
  strategy: (random) => ({
    updateStrategy: {
      type: 'RollingUpdate',
      rollingUpdate: {
        partition: oneIn(random, 5) ? random.integer(3) : 0,
        maxUnavailable: 1 + random.integer(2),
        ...(oneIn(random, 2) ? { maxSurge: 1 + random.integer(2) } : {}),
        ...(oneIn(random, 3) ? { podUpdatePolicy: 'InPlaceIfPossible' } : {}),
        ...(oneIn(random, 3) ? { onFailure: 'Undo' } : {}),
      },
    },
  }),
  template: (random) => ({ template: templateOf(IMAGES[random.integer(IMAGES.length)]!) }),
};

export const templateOf = (image: string) => ({
  metadata: { labels: { app: NAME } },
  spec: {
    terminationGracePeriodSeconds: 10,
    automountServiceAccountToken: false,
    containers: [
      {
        name: 'main',
        image,
        resources: { requests: { cpu: '100m' } },
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
  },
});

export function claimTemplates(storage: string): PersistentVolumeClaim[] {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } };
  const type = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
  return [{ ...type, metadata: { name: 'data' }, spec }];
}

export function randomDatabase(random: Random): AnySet {
  const drawn = Object.values(FIELDS).map((draw) => draw(random));
  const spec = Object.assign({}, ...drawn) as Partial<AnySetSpec>;
  const { minAvailable: _none, ...withoutQuorum } = spec;
  const command = (name: string) => ({ [name]: { command: [name] } });
  return {
    apiVersion: groupVersion(ordinalSets),
    kind: ordinalSets.kind,
    metadata: { name: NAME, namespace: NAMESPACE },
    spec: {
      ...(oneIn(random, 3) ? withoutQuorum : spec),
      serviceName: NAME,
      selector: { matchLabels: { app: NAME } },
      template: templateOf(IMAGES[0]),
      volumeClaimTemplates: claimTemplates(SIZES[0]),
      leader: { selector: { matchLabels: { role: 'primary' } } },
      hooks: {
        handOver: { command: ['hand-over'] },
        ...(oneIn(random, 2) ? command('leave') : {}),
        ...(oneIn(random, 3) ? command('join') : {}),
      },
      ...(oneIn(random, 2) ? { volumeGrowth: { limit: '64Gi' } } : {}),
      progressDeadlineSeconds: 60 + random.integer(600),
    },
  };
}

/** What users may change at any moment. */
export function randomChange(random: Random): Partial<AnySetSpec> {
  const draws = Object.values(FIELDS);
  return draws[random.integer(draws.length)]!(random);
}

/** Ordinals of members, including offline ones: written from the guide, not from the planner. */
export function memberOrdinals({ spec }: AnySet): number[] {
  const removed = (spec?.ordinals?.removed ?? []).map(Number);
  const members: number[] = [];
  for (
    let ordinal = spec?.ordinals?.start ?? 0;
    members.length < (spec?.replicas ?? 1);
    ordinal++
  ) {
    if (!removed.includes(ordinal)) members.push(ordinal);
  }
  return members;
}

/** Those that are to run. */
export function runningOrdinals(set: AnySet): number[] {
  const resting = (set.spec?.ordinals?.offline ?? []).map(Number);
  return memberOrdinals(set).filter((ordinal) => !resting.includes(ordinal));
}
