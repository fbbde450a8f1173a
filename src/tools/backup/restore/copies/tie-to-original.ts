// Decides whether the settings of members that depend on each other tie a new copy to the original.
// Other settings would not help, because such members may keep the names in their data too. Pure.
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import { runsGalera } from '../../../catalog/plan/galera.ts';
import {
  keepsShortNames,
  settingsInCopy,
  tieBySentinel,
  type Copying,
} from '../../../databases/redis/tie-by-sentinel.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { namesServiceIn } from '../../../members/plan/member-addresses.ts';
import { memberSettingsOf } from '../../../members/plan/member-settings.ts';
import type { MembershipFacts } from '../../../members/plan/membership.ts';
import { titleOf } from '../../objects/stored-objects.ts';

type Original = MembershipFacts & { readonly set: AnySet };

/** Returns a sentence about the original. */
export function tieToOriginal(original: Original, copying: Copying): string | undefined {
  const { set, dependence, coordination } = original;
  // Patroni and our own operators have their own rules.
  if (owningDatabaseOf(set) || coordination) return undefined;
  const { used } = memberSettingsOf(set, copying.stored);
  if (dependence && namesOriginal(original, used, copying))
    return `the members of ${titleOf(set)} depend on each other (${dependence}), and their settings have the names of the original's members, which their data may hold too`;
  // Even a single member of Galera joins whatever its settings name.
  const isRenamed = nameOf(set) !== nameOf(copying.copy);
  const namesItself = used.includes(`${nameOf(set)}-`) || namesOwnService(used, set);
  if (!original.hasSeveral && isRenamed && namesItself && runsGalera(podWorkloadOf(set), used))
    return `${titleOf(set)} runs Galera, and its settings have the name of the original's member`;
  return tieBySentinel(set, copying);
}

function namesOriginal(original: Original, settings: string, copying: Copying): boolean {
  const { set, namesMember } = original;
  if (!keepsShortNames(set, copying.copy)) return namesMember || namesOwnService(settings, set);
  // The data of repmgr has the names, even if the settings take the namespace from a variable.
  const lasting = /repmgr/i.test(settings) ? settings : settingsInCopy(set, copying);
  return namesServiceIn(lasting, set, namespaceOf(set));
}

/** The Service of a set resolves to its members, as in `gcomm://db`. */
function namesOwnService(settings: string, { spec }: AnySet): boolean {
  const hosts = settings.matchAll(/(?<![\w.-]|[^/]\/)[a-z][a-z0-9-]*(?![\w=-])/g);
  return [...hosts].some(([host]) => host === spec?.serviceName);
}
