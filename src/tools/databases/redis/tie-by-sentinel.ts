// Decides whether a Sentinel ties a new copy to the original. Sentinels, their primary and its
// replicas learn of each other, however they are divided into workloads. Pure.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import { titleOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { SENTINEL } from '../../catalog/plan/clustering/sentinel.ts';
import { partsOfDatabase } from '../../members/plan/companions.ts';
import { databasesOfSet } from '../../members/plan/databases-of-set.ts';
import { namesServiceIn, namesSet } from '../../members/plan/member-addresses.ts';
import { memberSettingsOf } from '../../members/plan/member-settings.ts';
import { isKeptOnPvc, membershipOf } from '../../members/plan/membership.ts';
import {
  runsRedis,
  primariesIn,
  sentinelSettingsOf,
  watcherOf,
} from '../../members/plan/sentinels.ts';
import { serviceHostsIn, servicesOf } from '../../members/plan/service-hosts.ts';
import { keepsShortNames, type Copying } from '../copying.ts';

const has = (objects: readonly KubernetesObject[], object: KubernetesObject) =>
  objects.some((other) => titleOf(other) === titleOf(object));

/** Returns a sentence about the original. */
export function tieBySentinel(set: AnySet, copying: Copying): string | undefined {
  const { stored, copied } = copying;
  const settingsOf = (one: AnySet) => memberSettingsOf(one, stored).used;
  // A set of an unknown program may be a Redis if it names its members.
  const mayBeRedis = (one: AnySet) =>
    runsRedis(one, settingsOf(one)) ||
    (databasesOfSet(one).length === 0 && membershipOf(one, stored).namesMember);
  if (!mayBeRedis(set) && sentinelSettingsOf(set, stored) === undefined) return undefined;
  const own = { workload: set, settings: settingsOf(set) };
  const workloads = [...stored.filter(isSet), set].filter(mayBeRedis);
  for (const sentinel of stored.filter(podTemplateOf)) {
    if (sentinelSettingsOf(sentinel, stored) === undefined) continue;
    // A copy errs on the safe side: a Sentinel that names no primary may watch over any Redis, and
    // a server may follow whatever it names.
    const isRelated = (part: AnySet, other: AnySet) =>
      (part === sentinel && watcherOf(other, [sentinel], stored) !== undefined) ||
      (has([other], set) && namesSet(own, part, stored)) ||
      undefined;
    const parts = partsOfDatabase(sentinel as AnySet, { workloads, objects: stored, isRelated });
    const group = parts.map(({ workload }) => workload);
    if (!has(group, set)) continue;
    // A Sentinel in a Deployment is judged with the sets that it watches.
    const judged = !isSet(sentinel) && has(copied, sentinel) ? [set, sentinel] : [set];
    const question = { ...copying, set, group };
    if (judged.some((workload) => namesOriginal(workload, question)))
      return `the members of ${titleOf(set)} depend on others (the Sentinel in ${titleOf(sentinel)} watches over their Redis), and their settings have the names of the original's members, which their data may hold too`;
    if (has(judged, sentinel) && storesOriginal(sentinel, question))
      return `the Sentinel in ${titleOf(sentinel)} keeps its configuration on a PVC, with the addresses of the original's Redis servers and Sentinels`;
  }
  return undefined;
}

interface Question extends Copying {
  readonly set: AnySet;
  /** The Sentinel and its servers. */
  readonly group: readonly AnySet[];
}

/** A Sentinel that watches only the server in its own pod has no other address. */
const isLoopback = (host: string) => /^(127\.|localhost$)/.test(host);

function namesOriginal(workload: KubernetesObject, question: Question): boolean {
  const { set, copy, stored, group } = question;
  const settings = question.settingsInCopy(workload);
  if (hasNamespace(settings, question)) return true;
  if (keepsShortNames(set, copy)) return false;
  return (
    !primariesIn(settings).every(isLoopback) ||
    group.some((one) => namesSet({ workload, settings }, one, stored)) ||
    serviceHostsIn(settings, namespaceOf(set), servicesOf(set, stored)).length > 0
  );
}

function hasNamespace(given: string, { set, stored, group }: Question): boolean {
  const settings = given.toLowerCase();
  const namespace = namespaceOf(set);
  return (
    primariesIn(settings).some((host) => host.split('.').includes(namespace, 1)) ||
    group.some(
      (one) =>
        namesServiceIn(settings, one, namespace) ||
        serviceHostsIn(settings, '', servicesOf(one, stored)).length > 0,
    )
  );
}

/** Sentinel writes all addresses that it learns into its file, and most of them are pod IPs. */
function storesOriginal(sentinel: KubernetesObject, question: Question): boolean {
  const { stored } = question;
  const settings = sentinelSettingsOf(sentinel, stored)!;
  if (!isKeptOnPvc(sentinel, SENTINEL.peers.stored, settings)) return false;
  const primaries = primariesIn(settings);
  if (primaries.length > 0 && primaries.every(isLoopback)) return false;
  const isShort = isSet(sentinel) && membershipOf(sentinel, stored).addresses?.form === 'short';
  return !isShort || hasNamespace(settings, question);
}
