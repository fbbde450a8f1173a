// Draws the OrdinalSet of a database with a quorum. Add a new field of the kind here.
import {
  ordinalSets,
  type AnySet,
  type AnySetSpec,
} from '../../../src/core/api/ordinal/any-set.ts';
import { groupVersion } from '../../../src/core/api/resource-definition.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { claimTemplates, templateOf } from '../random-database.ts';
import { IMAGES, NAMESPACE, randomPolicy } from '../random-set.ts';

/** Each member prefers a node of its own, from which it is evicted soon after that node is lost. */
export function spreadTemplate(image: string) {
  const { metadata, spec } = templateOf(image);
  const term = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: metadata.labels },
  };
  const affinity = {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }],
    },
  };
  const tolerations = [
    {
      key: 'node.kubernetes.io/unreachable',
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds: 5,
    },
  ];
  return { metadata, spec: { ...spec, affinity, tolerations } };
}

export const overrideOf = (ordinal: number, note: string) => ({
  ordinals: [ordinal],
  template: { metadata: { annotations: { note } } },
  volumeClaimTemplates: [{ metadata: { name: 'data', labels: { note } } }],
});

export const OFFLINE_AT_FIRST = 1;

export function randomQuorumSet(random: Random): AnySet {
  const oneIn = <T extends object>(bound: number, fields: T) =>
    random.integer(bound) === 0 && fields;
  const mostly = <T extends object>(fields: T) => random.integer(4) > 0 && fields;
  const hook = (name: string) => ({ command: [name], ...oneIn(2, { container: 'main' }) });
  const leader = {
    selector: { matchLabels: { role: 'primary' } },
    ...oneIn(3, { evictionPolicy: 'Allow' }),
  };
  const rollingUpdate = {
    ...oneIn(8, { partition: 1 }),
    ...oneIn(5, { maxUnavailable: 2 }),
    ...oneIn(4, { maxSurge: 1 }),
    ...oneIn(3, { podUpdatePolicy: 'InPlaceIfPossible' }),
    ...oneIn(3, { onFailure: 'Undo' }),
    ...oneIn(4, { group: { name: 'all', order: 1 } }),
  };
  const spec: AnySetSpec = {
    replicas: 3 + random.integer(3),
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    template: spreadTemplate(IMAGES[0]),
    volumeClaimTemplates: claimTemplates('1Gi'),
    persistentVolumeClaimRetentionPolicy: randomPolicy(random),
    updateStrategy: { type: 'RollingUpdate', rollingUpdate },
    minReadySeconds: random.integer(3),
    progressDeadlineSeconds: 40 + random.integer(600),
    ordinals: {
      ...oneIn(8, { start: 1 }),
      ...oneIn(6, { removed: [2] }),
      ...oneIn(12, { offline: [OFFLINE_AT_FIRST] }),
    },
    hooks: {
      leave: hook('leave'),
      ...mostly({ handOver: hook('hand-over') }),
      ...oneIn(2, { join: hook('join') }),
      ...oneIn(4, { verify: hook('verify') }),
    },
    ...mostly({ podManagementPolicy: 'Parallel' }),
    ...mostly({ minAvailable: 'Majority' }),
    ...mostly({ leader }),
    ...oneIn(4, { revisionHistoryLimit: 0 }),
    ...oneIn(12, { paused: true }),
    ...oneIn(4, { overrides: [overrideOf(random.integer(3), 'first')] }),
    ...oneIn(4, { fencing: { leaseDurationSeconds: 30 } }),
    ...oneIn(3, { memberReplacement: { afterSeconds: 20 } }),
    ...oneIn(3, { volumeMigration: { image: 'copy' } }),
    ...oneIn(2, { volumeGrowth: { threshold: '70%', increase: '50%', limit: '64Gi' } }),
    // The story stops the set once it has formed its quorum.
    stopped: false,
  };
  const metadata = { name: 'db', namespace: NAMESPACE };
  return { apiVersion: groupVersion(ordinalSets), kind: ordinalSets.kind, metadata, spec };
}
