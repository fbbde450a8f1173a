// How the findings of each rule are treated outside the rule itself.
import type { RuleName } from './finding.ts';

interface Traits {
  /**
   * The rule reports a deletion or its consequence, so its findings name the application that
   * causes the deletion.
   */
  readonly isAboutDeletion: boolean;
  /** The rule also runs when a chart has no previous version, and is upgraded to itself. */
  readonly isOfEachUpgrade: boolean;
  /** Most new applications get this warning, so it alone causes no comment on a pull request. */
  readonly isCommon: boolean;
  /** The rule needs neither a previous version nor a Secret, so `ordinal audit` applies it too. */
  readonly isStanding: boolean;
  /**
   * Matches the fields that the rule is about. A finding points to the line where such a field
   * changes, unless the finding names a field itself.
   */
  readonly fields?: RegExp;
}

const PLAIN = {
  isAboutDeletion: false,
  isOfEachUpgrade: false,
  isCommon: false,
  isStanding: false,
};
const DELETION = { ...PLAIN, isAboutDeletion: true };
const STANDING = { ...PLAIN, isStanding: true };

export const RULE_TRAITS: Readonly<Record<RuleName, Traits>> = {
  'pvc-deleted': { ...DELETION, isOfEachUpgrade: true, fields: /replicas|ordinals/ },
  'namespace-deleted': { ...DELETION, isOfEachUpgrade: true },
  'crd-deleted': { ...DELETION, isOfEachUpgrade: true },
  'object-missing': { ...DELETION, isOfEachUpgrade: true },
  'database-removed': DELETION,
  'secret-regenerated': { ...DELETION, fields: /^(stringD|d)ata|\.env\b/ },

  'data-left-behind': { ...PLAIN, fields: /volume|ordinals|\.env\b/i },
  'upgrade-rejected': { ...PLAIN, isOfEachUpgrade: true },
  'major-version': { ...PLAIN, fields: /image|version|tag/i },
  'image-replaced': { ...PLAIN, fields: /image/ },
  'user-changed': { ...PLAIN, fields: /runAs|securityContext/ },
  'unknown-field': PLAIN,
  'object-too-large': PLAIN,
  'files-deleted': PLAIN,
  'members-removed': { ...PLAIN, fields: /replicas|instances|members|size/i },
  'operator-storage': { ...PLAIN, fields: /storage|volume|persistence/i },
  'replicas-unrelated': { ...PLAIN, fields: /replicas/ },
  'pvc-never-bound': { ...PLAIN, fields: /nodeName/ },
  'backup-renamed': PLAIN,
  'value-ignored': PLAIN,
  'pvc-deleted-on-rollback': PLAIN,
  'secret-needs-lookup': { ...PLAIN, isCommon: true },
  'pvc-deleted-on-uninstall': { ...PLAIN, isCommon: true },

  // `ordinal audit` reports the following rules in this order.
  'data-not-on-pvc': STANDING,
  'keys-lost-on-stop': { ...STANDING, fields: /command|args/ },
  'floating-tag': { ...STANDING, fields: /image/ },
  'pvc-shared': { ...STANDING, fields: /replicas|claimName/ },
  'mode-rejected': STANDING,
  'rolling-update-on-rwo': { ...STANDING, isCommon: true },
  'eviction-blocked': { ...STANDING, isCommon: true },
  'budgets-overlap': STANDING,
  'no-readiness-probe': { ...STANDING, isCommon: true },
  'name-too-long': STANDING,
  'version-in-immutable-field': { ...STANDING, isCommon: true },
};
