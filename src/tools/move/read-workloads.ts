// Lists the workloads of a namespace, as far as the cluster serves them and the user may read them.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { cronJobs, daemonSets } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, statefulSets } from '../../core/api/resources.ts';
import { visible, type MoveCluster } from './site.ts';

async function readKinds(site: MoveCluster, namespace: string, kinds: readonly object[]) {
  const lists = kinds.map((kind) => visible(site, kind as ResourceDefinition, namespace));
  return (await Promise.all(lists)).flatMap((list) => list ?? []);
}

const SETS = [statefulSets, ordinalSets];

export const readWorkloads = (site: MoveCluster, namespace: string): Promise<KubernetesObject[]> =>
  readKinds(site, namespace, [...SETS, deployments, daemonSets, cronJobs]);

export const readSets = (site: MoveCluster, namespace: string) =>
  readKinds(site, namespace, SETS) as Promise<AnySet[]>;
