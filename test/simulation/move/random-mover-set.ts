// The set that is moved, drawn from all that makes a difference to a move.
import type { PodDisruptionBudget } from '../../../src/core/api/generated/types.ts';
import {
  HELM_RELEASE_NAME,
  HELM_RELEASE_NAMESPACE,
} from '../../../src/core/api/meta/helm-release.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { NAMESPACE } from '../random-set.ts';

export const PLACE = { namespace: NAMESPACE, name: 'db' };
export const LEADS = { role: 'leader' };

export interface DrawnSet {
  readonly set: AnySet;
  readonly budget: PodDisruptionBudget | undefined;
  /** The members that have pods. */
  readonly running: readonly number[];
  /** So many must be ready, over both clusters, when the move has taken one down. */
  readonly needed: number;
}

export const RELEASE = { kind: 'Helm release', namespace: NAMESPACE, name: 'shop' };
export const OF_RELEASE = {
  [HELM_RELEASE_NAME]: RELEASE.name,
  [HELM_RELEASE_NAMESPACE]: NAMESPACE,
};

/** The release of such a seed also has Deployments, a CronJob and PVCs. */
export const hasApplication = (seed: number) => seed % 5 === 4;

/**
 * Every fifth seed has a release of two or three sets, another fifth an application with up to two,
 * and the others have one set.
 */
export function drawSets(seed: number, random: Random): DrawnSet[] {
  if (seed % 5 !== 0 && !hasApplication(seed)) return [drawSet(random, PLACE.name)];
  const names = hasApplication(seed)
    ? [PLACE.name, 'watch'].slice(0, Math.floor(seed / 5) % 3)
    : [PLACE.name, 'replicas', 'watch'].slice(0, seed % 10 === 0 ? 3 : 2);
  return names.map((name) => {
    const { set, ...rest } = drawSet(random, name);
    // Sentinels are the first set of their release, whatever their name is.
    const [container] = set.spec!.template.spec!.containers;
    if (name === 'watch' && random.integer(2) === 0) container!.image = 'redis-sentinel:7';
    return { ...rest, set: { ...set, metadata: { ...set.metadata, annotations: OF_RELEASE } } };
  });
}

function drawSet(random: Random, app: string): DrawnSet {
  const oneIn = (bound: number) => random.integer(bound) === 0;
  const isOurs = oneIn(2);
  const start = oneIn(3) ? 7 : 0;
  const replicas = 1 + random.integer(4);
  const removed = isOurs && oneIn(3) ? [start + 1] : [];
  const members = Array.from({ length: replicas + removed.length }, (_, at) => start + at)
    .filter((ordinal) => !removed.includes(ordinal))
    .slice(0, replicas);
  const offline = isOurs && replicas > 2 && oneIn(3) ? [members[random.integer(replicas)]!] : [];
  const running = members.filter((ordinal) => !offline.includes(ordinal));
  const hasQuorum = isOurs && offline.length === 0 && replicas > 2 && oneIn(2);
  const hasBudget = !hasQuorum && running.length > 1 && oneIn(2);
  const selector = { matchLabels: { app } };
  const policy = () => (oneIn(2) ? 'Delete' : 'Retain');
  const hook = (name: string) => ({ command: [name] });
  const ours = {
    ...(hasQuorum ? { minAvailable: 'Majority' } : {}),
    leader: { selector: { matchLabels: LEADS } },
    hooks: { join: hook('join'), leave: hook('leave'), handOver: hook('hand-over') },
  };
  const claim = (name: string) => ({
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const set: AnySet = {
    apiVersion: isOurs ? 'apps.ordinal.dev/v1alpha1' : 'apps/v1',
    kind: isOurs ? 'OrdinalSet' : 'StatefulSet',
    metadata: { ...PLACE, name: app },
    spec: {
      replicas,
      selector,
      serviceName: app,
      podManagementPolicy: oneIn(2) ? 'Parallel' : 'OrderedReady',
      minReadySeconds: oneIn(4) ? 2 : 0,
      persistentVolumeClaimRetentionPolicy: { whenScaled: policy(), whenDeleted: policy() },
      ...(start > 0 || isOurs ? { ordinals: { start, ...(isOurs && { removed, offline }) } } : {}),
      ...(isOurs ? ours : {}),
      template: {
        metadata: { labels: selector.matchLabels },
        spec: { containers: [{ name: 'db', image: 'db:1' }] },
      },
      volumeClaimTemplates: (oneIn(3) ? ['data', 'log'] : ['data']).map(claim),
    },
  };
  const limit = oneIn(2) ? { maxUnavailable: 1 } : { minAvailable: running.length - 1 };
  const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
  const metadata = { ...PLACE, name: `${app}-budget` };
  const budget = hasBudget ? { ...type, metadata, spec: { selector, ...limit } } : undefined;
  const needed = hasQuorum ? Math.floor(replicas / 2) + 1 : running.length - 1;
  return { set, budget, running, needed };
}
