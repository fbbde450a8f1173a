// Matches the `accept` entries of the options file with findings.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Acceptance, Finding, RuleName } from './finding.ts';
import { RULE_TRAITS } from './rule-traits.ts';

export type AcceptanceTarget = Pick<Acceptance, 'object' | 'namespace' | 'from' | 'severity'> & {
  readonly rule: string;
};

type Found = Pick<Finding, 'object' | 'from' | 'severity'> & { readonly rule: string };

export interface UnexaminedAcceptance {
  readonly application: string;
  /**
   * The digest of the previous version. The entry accepts a change that may delete data only for
   * the upgrade from that version.
   */
  readonly from?: string | undefined;
  readonly reason: string;
}

const SHORT_KINDS: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'pvc',
  PersistentVolume: 'pv',
  PodDisruptionBudget: 'pdb',
  StatefulSet: 'sts',
  OrdinalSet: 'oset',
  Deployment: 'deploy',
  Service: 'svc',
};

export const acceptsFinding = (entry: AcceptanceTarget, { rule, object, from, severity }: Found) =>
  entry.rule === rule &&
  isAbout(entry, object) &&
  (entry.from === undefined || entry.from === from) &&
  (entry.severity !== 'warning' || severity === 'warning');

/**
 * Whether `ordinal audit` also applies the rule. An `accept` entry for such a rule may be meant for
 * the audit rather than for `lint`.
 */
export const isAudited = (rule: RuleName) =>
  RULE_TRAITS[rule].isStanding || rule === 'pvc-deleted-on-uninstall';

/**
 * Whether the rule's findings recur, so that an `accept` entry is needed for every change of the
 * application and not just for one.
 */
export const isRecurringRule = (rule: RuleName) =>
  isAudited(rule) ||
  /^(secret-needs-lookup|secret-regenerated|value-ignored|replicas-unrelated)$/.test(rule);

interface Run {
  readonly findings: readonly Finding[];
  /** The objects of both versions. */
  readonly objects: readonly KubernetesObject[];
  readonly isUpgrade: boolean;
}

/**
 * Returns the `accept` entries that match no finding, among those that could apply to this run on a
 * single chart or on manifests.
 */
export function unusedEntries(accepted: readonly Acceptance[], run: Run): Acceptance[] {
  return accepted.filter((entry) => {
    const { rule, object, application } = entry;
    if (application !== undefined || run.findings.some((finding) => acceptsFinding(entry, finding)))
      return false;
    // The rule has an open finding that the entry does not match, so the entry's `object` is
    // probably mistyped.
    if (run.findings.some((finding) => finding.rule === rule && finding.accepted === undefined))
      return true;
    if (!isAudited(rule)) return run.isUpgrade;
    return object !== undefined && run.objects.some((candidate) => isAbout(entry, candidate));
  });
}

function isAbout(
  { object: named, namespace }: AcceptanceTarget,
  object: KubernetesObject,
): boolean {
  if (namespace !== undefined && namespace !== namespaceOf(object)) return false;
  const kinds = [object.kind.toLowerCase(), SHORT_KINDS[object.kind]];
  const [kind = '', name] = named?.split('/') ?? [];
  return named === undefined || (name === nameOf(object) && kinds.includes(kind.toLowerCase()));
}
