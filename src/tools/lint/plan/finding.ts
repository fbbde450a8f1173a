// What a rule reports about manifests, and the steps that get the user past it.
import type { FieldChange } from '../../../core/api/meta/changed-fields.ts';
import type { ValuePath } from '../../../core/api/meta/decode-context.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Command as PlainCommand } from '../../../core/base/pure/command.ts';

/** What each rule finds, in the order in which findings are reported. */
export const RULES = {
  'pvc-deleted': 'The upgrade deletes a PVC.',
  'namespace-deleted': 'The upgrade deletes a Namespace, and with it all its objects.',
  'crd-deleted': 'The upgrade deletes a CRD, and with it all its custom resources.',
  'data-left-behind': 'After the upgrade, pods start without their data.',
  'upgrade-rejected': 'The upgrade is refused, for example because it changes an immutable field.',
  'unknown-field': 'A field or a kind is misspelt, misplaced or unknown.',
  'object-too-large': "An object is above the API server's limit of 3 MiB.",
  'object-missing': 'After the upgrade, pods need an object that does not exist.',
  'major-version': 'The new version of a database cannot simply open the old files.',
  'image-replaced': 'An image of another family gets the files of a database.',
  'user-changed': 'Another user gets the files of a workload.',
  'mode-rejected': 'Nothing corrects the mode that fsGroup gives the files of a database.',
  'files-deleted': 'A new start script can delete a data directory.',
  'database-removed': 'The upgrade removes a database.',
  'members-removed': 'A scale-down removes members that have data or a vote.',
  'operator-storage': "A database's operator rejects or ignores a change of its storage.",
  'name-too-long': 'The name of a set is too long for the labels of its pods.',
  'pvc-never-bound':
    'A pod skips the scheduler with nodeName, and its PVC waits for the scheduler.',
  'secret-regenerated': 'A password or key on which stored data depends changes.',
  'backup-renamed':
    'The backups of a PVC continue under another name, apart from the earlier ones.',
  'value-ignored':
    'Only one of the two charts reads a given value, or values change that cannot be read.',
  'pvc-deleted-on-rollback':
    'A rollback deletes a PVC that existed before the upgrade, or that of a new member.',
  'secret-needs-lookup': 'A generated password or key is kept only by Helm.',
  'rolling-update-on-rwo': 'A Deployment rolls over a ReadWriteOnce PVC.',
  'pvc-shared': 'Several replicas write to the same directory of a ReadWriteOnce PVC.',
  'replicas-unrelated': 'A Service spreads clients over replicas of a database that nothing joins.',
  'data-not-on-pvc': 'Data is kept outside a PVC, and is lost with its pod.',
  'keys-lost-on-stop': 'A shell keeps SIGTERM from a Redis that has no append-only file.',
  'floating-tag': 'Each start of a database may pull a new major version.',
  'eviction-blocked': 'A PodDisruptionBudget allows no eviction.',
  'budgets-overlap':
    'A pod has two PodDisruptionBudgets, or one that protects less than minAvailable.',
  'no-readiness-probe': 'A set with several members has no readiness probe.',
  'pvc-deleted-on-uninstall': 'Uninstalling the application deletes a PVC.',
  'version-in-immutable-field': 'An immutable field has a label with a version.',
} as const;

export type RuleName = keyof typeof RULES;
export const RULE_NAMES = Object.keys(RULES) as RuleName[];

/**
 * A suggested command. It is kept as a list of words until the shell and the cluster for which it
 * is printed are known.
 */
export interface Command extends PlainCommand {
  /** The file that receives its output. */
  readonly outputFile?: string;
}

export interface Step {
  /** One or more whole sentences. */
  readonly how: string;
  readonly commands?: readonly Command[];
  /** The advice that replaces this step and its commands in a GitOps repository. */
  readonly asEdit?: string;
}

export interface Solution {
  /** A values file that the upgrade needs in addition to the user's values. */
  readonly valuesFile?: string;
  /** The steps to take before a rollback, which would otherwise fail or start without the data. */
  readonly undo?: readonly Step[];
}

/** What a rule returns. It never contains the value of a Secret. */
export interface Problem {
  /**
   * `error` if this upgrade breaks something. `warning` for a risk that exists regardless of the
   * upgrade, or that is not certain.
   */
  readonly severity: 'error' | 'warning';
  readonly object: KubernetesObject;
  readonly message: string;
  /**
   * The image or version before the change. An `accept` entry that names it does not cover later
   * changes.
   */
  readonly from?: string | undefined;
  /** The immutable fields that it is about. */
  readonly fields?: readonly FieldChange[];
  /** The field at whose line it is reported. */
  readonly path?: ValuePath;
  /**
   * The directory that needs a PVC. It is set if mounting a new PVC anywhere else would not help.
   */
  readonly directory?: string | undefined;
  /** To be taken before the upgrade. */
  readonly steps: readonly Step[];
  /** The commands of the steps resolve the problem. */
  readonly solved?: Solution;
  /**
   * Whether the previous version has the same problem. If absent, the rule is applied to that
   * version to find out.
   */
  readonly isUnchanged?: boolean;
  /** The upgrade can lose data, even if this is only a warning. `ordinal apply` stops for it. */
  readonly losesData?: boolean;
  /** It is about the PVCs that `whenScaled: Delete` deletes, which a forecast knows better. */
  readonly isOfScaleDown?: boolean;
  /** It is about a database outside a PVC whose mount stays, so a look can disprove it. */
  readonly isOfPresentPods?: boolean;
  /** The scenarios of `ordinal check` that show what really happens. */
  readonly scenarios?: readonly string[];
}

export interface Finding extends Problem {
  readonly rule: RuleName;
  /** Why the user accepts it. */
  readonly accepted?: string;
}

export interface Acceptance {
  readonly rule: RuleName;
  /** `KIND/NAME`. Absent: any object. */
  readonly object?: string;
  /** Absent: any namespace. */
  readonly namespace?: string;
  /** The name of an application of a repository. Absent: any application. */
  readonly application?: string;
  /** Absent: from any version. */
  readonly from?: string;
  /** If this is `warning`, the entry stops accepting the finding once that becomes an error. */
  readonly severity?: string;
  readonly reason: string;
}
