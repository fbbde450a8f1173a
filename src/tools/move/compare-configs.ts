// Reads the Secrets and ConfigMaps of a set's pods in the target cluster, and compares them.
import { namespacedName, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, secrets } from '../../core/api/resources.ts';
import { overrideVariantsOf } from '../../core/workload/plan/pod-specs.ts';
import {
  configDifferenceOf,
  configsOfPods,
  isRecordedOn,
  type ConfigDifference,
} from './plan/configs.ts';
import type { MoveCluster } from './site.ts';

export const configApiOf = ({ client }: MoveCluster, { kind }: KubernetesObject) =>
  client.resource((kind === 'Secret' ? secrets : configMaps) as ResourceDefinition);

/** `objects` are those of the source cluster. What the target lacks is created, so it is equal. */
export async function compareConfigs(
  target: MoveCluster,
  [set, targetSet]: readonly [source: AnySet, target: AnySet | undefined],
  objects: readonly KubernetesObject[],
): Promise<ConfigDifference[]> {
  const specs = overrideVariantsOf(set).map(({ spec }) => spec?.template.spec);
  const differences: ConfigDifference[] = [];
  for (const config of configsOfPods(specs, objects)) {
    const api = configApiOf(target, config);
    const there = await api.get(namespacedName(config)).catch(ignoring(isNotFound));
    const difference = there && configDifferenceOf(config, there);
    if (!difference) continue;
    const isKnown = [set, targetSet].some((recorder) => isRecordedOn(recorder, difference));
    differences.push({ ...difference, isKnown });
  }
  return differences;
}
