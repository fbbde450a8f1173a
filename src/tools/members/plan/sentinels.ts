// Decides whether a Sentinel in other pods may watch over the members of a set. Pure.
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { SENTINEL } from '../../catalog/plan/clustering/sentinel.ts';
import { runsProgram } from '../../catalog/plan/data/runs-program.ts';
import { allContainers, podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { runsServerOf } from './databases-of-set.ts';
import { namesSet } from './member-addresses.ts';
import { memberSettingsOf } from './member-settings.ts';
import { leadsTo, serviceHostsIn, servicesAmong } from './service-hosts.ts';

/** By its pod spec alone, so that the settings of other workloads need not be read. */
export const looksLikeSentinel = (object: KubernetesObject) =>
  /sentinel/.test(nameOf(object)) ||
  allContainers(podWorkloadOf(object)).some(
    (container) =>
      runsProgram(container, SENTINEL) ||
      /sentinel/.test([container.name, container.command, container.args].join()),
  );

export const runsRedis = (set: AnySet, settings: string) => runsServerOf(SENTINEL, set, settings);

/** Lets the settings of any pod or workload be read like those of a set. */
export const asSet = (object: KubernetesObject) =>
  ({ ...object, spec: { template: { spec: podWorkloadOf(object).pod } } }) as AnySet;

/** The hosts that the settings of a Sentinel tell it to monitor. */
export const primariesIn = (settings: string) =>
  [...settings.matchAll(/sentinel\W+monitor +\S+ +["']?([^\s"']+)/g)].map(([, host]) => host!);

/** Undefined if the pod or workload runs no Sentinel. */
export function sentinelSettingsOf(
  object: KubernetesObject,
  configs: readonly KubernetesObject[],
): string | undefined {
  const { used, programs } = memberSettingsOf(asSet(object), configs);
  return programs.includes(SENTINEL) ? used : undefined;
}

export interface Watcher {
  /** The pod or workload that runs the Sentinel. */
  readonly object: KubernetesObject;
  /** False if its settings name no primary at all, so that it may have got one by a command. */
  readonly namesSet: boolean;
}

/** A Sentinel whose primary is a host name, or runs in its own pod. */
const FIXED_PRIMARY = /sentinel\W+monitor +\S+ +([a-z]|127\.)/;

/** Prefers a Sentinel that names the set. `configs` should include the Services. */
export function watcherOf(
  set: AnySet,
  candidates: readonly KubernetesObject[],
  configs: readonly KubernetesObject[],
): Watcher | undefined {
  const isNear = (object: KubernetesObject) => namespaceOf(object) === namespaceOf(set);
  const isOwn = (object: KubernetesObject) =>
    isNear(object) && (controllerOf(object)?.name ?? nameOf(object)) === nameOf(set);
  const watchers = candidates.flatMap((object): Watcher | [] => {
    const settings = isOwn(object) ? undefined : sentinelSettingsOf(object, configs);
    if (settings === undefined) return [];
    const namespace = namespaceOf(object);
    if (!isNear(object) && !settings.match(/[\w-]+/g)?.includes(namespaceOf(set))) return [];
    if (namesSet({ workload: object, settings }, set, configs)) return { object, namesSet: true };
    const others = servicesAmong(configs)
      .filter((service) => !leadsTo(service, object))
      .map((service) => ({ name: nameOf(service), namespace: namespaceOf(service) }));
    const watchesAnother =
      FIXED_PRIMARY.test(settings) || serviceHostsIn(settings, namespace, others).length > 0;
    return watchesAnother ? [] : { object, namesSet: false };
  });
  return watchers.find((watcher) => watcher.namesSet) ?? watchers[0];
}

export const titleOfWatcher = ({ object }: Watcher) =>
  `the Sentinel in ${object.kind} ${keyOf(object)}`;
