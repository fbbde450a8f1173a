// Decides whether a Sentinel in other pods may watch over the members of a set. Pure.
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isSentinel } from '../../catalog/plan/data/server-commands.ts';
import { allContainers, podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { SENTINEL_SETTING } from '../../catalog/plan/peers.ts';
import { memberSettingsOf } from './member-settings.ts';

/** By its pod spec alone, so that the settings of other workloads need not be read. */
export const looksLikeSentinel = (object: KubernetesObject) =>
  /sentinel/.test(nameOf(object)) ||
  allContainers(podWorkloadOf(object)).some(
    (container) =>
      isSentinel(container) ||
      /sentinel/.test([container.name, container.command, container.args].join()),
  );

/** The first of the pods or workloads that runs such a Sentinel, as `KIND NAMESPACE/NAME`. */
export function sentinelOf(
  set: AnySet,
  candidates: readonly KubernetesObject[],
  configs: readonly KubernetesObject[],
): string | undefined {
  const isNear = (object: KubernetesObject) => namespaceOf(object) === namespaceOf(set);
  const isOwn = (object: KubernetesObject) =>
    isNear(object) && (controllerOf(object)?.name ?? nameOf(object)) === nameOf(set);
  const found = candidates.find((object) => {
    if (isOwn(object)) return false;
    const workload = podWorkloadOf(object);
    const asSet = { ...object, spec: { template: { spec: workload.pod } } } as AnySet;
    const { used } = memberSettingsOf(asSet, configs);
    if (!SENTINEL_SETTING.test(used) && !allContainers(workload).some(isSentinel)) return false;
    const labels = new Set(used.match(/[\w-]+/g));
    if (!isNear(object) && !labels.has(namespaceOf(set))) return false;
    const members = [...used.matchAll(/(?<![\w.-])([a-z][\w-]{0,62})-\d+\.[a-z]/g)];
    if (members.some(([, name]) => name === nameOf(set))) return true;
    // It may get its primary from a Service, or by a command. Only another set's member clears it.
    return !/sentinel\W+monitor +\S+ +[a-z][\w-]{0,62}-\d+\./.test(used);
  });
  return found && `${found.kind} ${keyOf(found)}`;
}
