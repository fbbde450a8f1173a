// Reads the Secrets and ConfigMaps of a set's pods in the target cluster, and compares them.
import { requiredObjects } from '../../core/api/core/pod/required-objects.ts';
import type { PodSpec } from '../../core/api/generated/types.ts';
import { releaseNameOf } from '../../core/api/meta/helm-release.ts';
import {
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { isSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, secrets } from '../../core/api/resources.ts';
import { setObjects } from '../backup/objects/set-objects.ts';
import { readConfigs } from '../stops/read-next-pod.ts';
import {
  configDifferenceOf,
  configsOfPods,
  isRecordedOn,
  type ConfigDifference,
} from './plan/configs.ts';
import { arrivingMembers, configsAfterMove } from './plan/target-start.ts';
import type { SideView } from './plan/view.ts';
import type { MoveCluster } from './site.ts';

export const configApiOf = ({ client }: MoveCluster, { kind }: KubernetesObject) =>
  client.resource((kind === 'Secret' ? secrets : configMaps) as ResourceDefinition);

interface ConfigUsers {
  readonly specs: readonly PodSpec[];
  /** The sets that may have recorded a difference at the first move. */
  readonly recorders: readonly (AnySet | undefined)[];
}

/** `objects` are those of the source cluster. What the target lacks is created, so it is equal. */
export async function compareConfigs(
  target: MoveCluster,
  { specs, recorders }: ConfigUsers,
  objects: readonly KubernetesObject[],
): Promise<ConfigDifference[]> {
  const differences: ConfigDifference[] = [];
  for (const config of configsOfPods(specs, objects)) {
    const api = configApiOf(target, config);
    const there = await api.get(namespacedName(config)).catch(ignoring(isNotFound));
    const difference = there && configDifferenceOf(config, there);
    if (!difference) continue;
    const isKnown = recorders.some((recorder) => isRecordedOn(recorder, difference));
    differences.push({ ...difference, isKnown });
  }
  return differences;
}

interface Surveyed {
  readonly source: SideView;
  /** The set in the target cluster. */
  readonly there: AnySet | undefined;
  /** The objects of the source's namespace. */
  readonly all: readonly KubernetesObject[];
}

/** What the members will find in the target cluster. An unreadable object gets no entry. */
export async function readTargetConfigs(target: MoveCluster, { source, there, all }: Surveyed) {
  const { set } = source;
  const namespace = namespaceOf(set);
  const required = arrivingMembers(source, there).flatMap(({ template }) =>
    requiredObjects(template.spec),
  );
  const onError = ignoring(isForbidden);
  const present = await readConfigs(target.client, required, { namespace, onError });
  const release = releaseNameOf(set);
  const ofRelease = all.filter((one) => isSet(one) && release && releaseNameOf(one) === release);
  const brought = [set, ...ofRelease].flatMap((one) =>
    setObjects(all, { kind: one.kind, namespace, name: nameOf(one) }),
  );
  return configsAfterMove(present, brought);
}
