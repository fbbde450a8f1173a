// Decides whether the settings of members that depend on each other tie a new copy to the original.
// Other settings would not help, because such members may keep the names in their data too. Pure.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { podTemplateOf } from '../../../../core/workload/plan/pod-specs.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import { REDIS } from '../../../catalog/plan/databases/redis.ts';
import { runsGalera } from '../../../catalog/plan/galera.ts';
import { databasesOfSet, owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { memberSettingsOf } from '../../../members/plan/member-settings.ts';
import { membershipOf, type MembershipFacts } from '../../../members/plan/membership.ts';
import { sentinelOf } from '../../../members/plan/sentinels.ts';
import { inNamespace } from '../../objects/renamed-objects.ts';

type Original = MembershipFacts & { readonly set: AnySet };

/** Returns why the members depend on each other, as a clause. `stored` are the backup's objects. */
export function tieToOriginal(
  original: Original,
  { copy, stored }: { readonly copy: AnySet; readonly stored: readonly KubernetesObject[] },
): string | undefined {
  const { set, hasSeveral, namesMember, coordination } = original;
  // Patroni and our own operators have their own rules.
  if (owningDatabaseOf(set) || coordination) return undefined;
  const { used } = memberSettingsOf(set, stored);
  // Even a single member of Galera joins whatever its settings name.
  const joins = nameOf(set) !== nameOf(copy) && runsGalera(podWorkloadOf(set), used);
  if (!hasSeveral && !joins) return undefined;
  const dependence = hasSeveral
    ? (original.dependence ?? sentinelClause(original, stored))
    : 'they form a Galera cluster';
  if (!dependence) return undefined;
  const [from, to] = [namespaceOf(set), namespaceOf(copy)];
  // Under another name, no short name leads to the copy. Over a link, it may lead to either set.
  if (nameOf(set) !== nameOf(copy) || from === to)
    return namesMember || namesOwnService(used, set) || (joins && used.includes(`${nameOf(set)}-`))
      ? dependence
      : undefined;
  // The data of repmgr has the names, even if the settings take the namespace from a variable.
  if (/repmgr/i.test(used) && original.namesMembersIn(from)) return dependence;
  // A namespace from the downward API becomes the copy's. One that is spelled out does not.
  const near = stored.filter((object) => namespaceOf(object) === from);
  const [moved, ...around] = inNamespace([set, ...near], to);
  return membershipOf(moved as AnySet, around).namesMembersIn(from) ? dependence : undefined;
}

function sentinelClause({ set, namesMember }: Original, stored: readonly KubernetesObject[]) {
  const databases = databasesOfSet(set);
  const isRedis = databases.some(({ protocol }) => protocol?.name === REDIS.protocol.name);
  if (databases.length > 0 ? !isRedis : !namesMember) return undefined;
  const sentinel = sentinelOf(set, stored.filter(podTemplateOf), stored);
  return sentinel && `the Sentinel in ${sentinel} watches them`;
}

/** The Service of a set resolves to its members, as in `gcomm://db`. */
function namesOwnService(settings: string, { spec }: AnySet): boolean {
  const hosts = settings.matchAll(/(?<![\w.-]|[^/]\/)[a-z][a-z0-9-]*(?![\w=-])/g);
  return [...hosts].some(([host]) => host === spec?.serviceName);
}
