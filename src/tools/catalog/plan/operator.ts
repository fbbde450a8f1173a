// What an operator does when the custom resource of a database changes.

/**
 * The path of a field. `[]` stands for each item of a list, as in `spec.instances[].replicas`.
 * Items are told apart by their names.
 */
export type FieldPath = string;

export interface OperatorReaction {
  /** `error` if the upgrade fails, or if the database stops or loses data. */
  readonly severity: 'error' | 'warning';
  /** A phrase that follows the name of the operator, as in "CloudNativePG rejects that". */
  readonly effect: string;
  readonly advice?: string;
}

export interface FieldRule extends OperatorReaction {
  readonly fields: readonly FieldPath[];
  /** `shrinks` is for sizes, and `loses-majority` for numbers of members. */
  readonly when: 'shrinks' | 'changes' | 'is-removed' | 'loses-majority' | 'falls';
  /**
   * Reports an error if none of the list's old items remains, for example when the only item is
   * renamed.
   */
  readonly needsOne?: true;
}

/** A condition that holds if one of the fields has a matching value. */
export interface Condition {
  readonly fields: readonly FieldPath[];
  readonly value: RegExp;
}

export interface Operator {
  readonly name: string;
  /** `KIND.GROUP` of its custom resource. */
  readonly kind: string;
  /** The fields with the version, or with an image. The first one that is set counts. */
  readonly version?: readonly FieldPath[];
  /**
   * What the operator does on an upgrade. If absent, it only replaces the image, and the outcome
   * depends on the database.
   */
  readonly onUpgrade?: OperatorReaction;
  /** The operator rejects an upgrade to a major version before this one. */
  readonly oldestUpgradeTarget?: string;
  readonly onDowngrade?: OperatorReaction;
  /** The operator rejects a change that the database would not survive. */
  readonly guardsVersion?: true;
  /** The kind of the object that makes the operator convert the data files. */
  readonly upgradeKind?: string;
  /** Under this condition, the operator prepares the files for the next release series. */
  readonly prepares?: Condition;
  readonly changes: readonly FieldRule[];
  /** Whether the PVCs are deleted with the custom resource. */
  readonly deletesClaims: boolean | { readonly if: Condition } | { readonly unless: Condition };
  /**
   * The suffixes that the operator adds to the resource's name for its Services and Secrets. A
   * suffix that ends with a dash may be followed by anything.
   */
  readonly endings: readonly string[];
}

export const OPERATOR_REJECTS: OperatorReaction = {
  severity: 'error',
  effect: 'rejects that, so the upgrade fails',
};
export const OPERATOR_CANNOT_APPLY: OperatorReaction = {
  severity: 'error',
  effect: 'cannot apply that to the existing PVCs, and reports an error',
};
export const OPERATOR_IGNORES: OperatorReaction = {
  severity: 'warning',
  effect: 'leaves the existing PVCs as they are',
};

/** The rules for a smaller size and another class in the specs of PVCs. */
export function claimRules(
  specs: readonly FieldPath[],
  { smaller, otherClass }: Record<'smaller' | 'otherClass', OperatorReaction>,
): FieldRule[] {
  const below = (field: string) => specs.map((spec) => `${spec}.${field}`);
  return [
    { fields: below('resources.requests.storage'), when: 'shrinks', ...smaller },
    { fields: below('storageClassName'), when: 'changes', ...otherClass },
  ];
}

/** Percona's operators delete the PVCs only if the resource has such a finalizer. */
export const PERCONA_FINALIZER = {
  if: { fields: ['metadata.finalizers[]'], value: /(^|\/)delete-(\w+-)?pvc$/ },
};
