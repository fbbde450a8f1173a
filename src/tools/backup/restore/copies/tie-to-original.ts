// Decides whether the settings of members that depend on each other tie a new copy to the original.
// Other settings would not help, because such members may keep the names in their data too. Pure.
import { titleOf, type KubernetesObject, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { PEER_FACTS } from '../../../catalog/plan/clustering-programs.ts';
import { keepsShortNames, namesOwnService, type Copying } from '../../../databases/copying.ts';
import { stepsFor } from '../../../databases/databases.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import { namesServiceIn } from '../../../members/plan/member-addresses.ts';
import { memberSettingsOf } from '../../../members/plan/member-settings.ts';
import type { MembershipFacts } from '../../../members/plan/membership.ts';
import { asSet } from '../../../members/plan/sentinels.ts';
import { inNamespace } from '../../objects/renamed-objects.ts';

type Original = MembershipFacts & { readonly set: AnySet };

/** Returns a sentence about the original. */
export function tieToOriginal(
  original: Original,
  given: Omit<Copying, 'settingsInCopy'>,
): string | undefined {
  const copying = {
    ...given,
    settingsInCopy: (one: KubernetesObject) => settingsInCopy(one, given),
  };
  const { set, dependence, coordination } = original;
  // Members with coordination records, and our own operators, have their own rules.
  if (owningDatabaseOf(set) || coordination) return undefined;
  const { used } = memberSettingsOf(set, copying.stored);
  if (dependence && namesOriginal(original, used, copying))
    return `the members of ${titleOf(set)} depend on each other (${dependence}), and their settings have the names of the original's members, which their data may hold too`;
  return stepsFor('tieToOriginal')
    .map((tieOf) => tieOf(set, copying, original))
    .find(Boolean);
}

function namesOriginal(original: Original, settings: string, copying: Copying): boolean {
  const { set, namesMember } = original;
  if (!keepsShortNames(set, copying.copy)) return namesMember || namesOwnService(settings, set);
  const isInData = PEER_FACTS.some(({ expandsNames }) => expandsNames?.test(settings));
  const lasting = isInData ? settings : settingsInCopy(set, copying);
  return namesServiceIn(lasting, set, namespaceOf(set));
}

function settingsInCopy(
  workload: KubernetesObject,
  { copy, stored }: Pick<Copying, 'copy' | 'stored'>,
): string {
  const near = stored.filter((object) => namespaceOf(object) === namespaceOf(workload));
  const [moved, ...around] = inNamespace([workload, ...near], namespaceOf(copy));
  return memberSettingsOf(isSet(moved!) ? moved : asSet(moved!), around).used;
}
