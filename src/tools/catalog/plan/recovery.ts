// What an operator needs when its custom resources are created again from a backup.

/** The keys that lead to a field. A list on the way stands for each of its items. */
export type Path = readonly string[];

export const field = (path: string): Path => path.split('.');
export const annotation = (key: string): Path => ['metadata', 'annotations', key];

/** A condition that holds if the field is set, and matches `value` if there is one. */
export interface FieldMatch {
  readonly path: Path;
  readonly value?: RegExp;
}

/** Kinds whose objects run once. Only their status says that they have run. */
export interface OneTimeActionKinds {
  readonly kinds: readonly string[];
  readonly if?: FieldMatch;
  readonly unless?: FieldMatch;
}

/** A kind whose objects describe a running database, or a part of one. */
export interface DatabaseKind {
  readonly kind: string;
  /** `Ready` is the condition of that type. */
  readonly health?: FieldMatch | 'Ready';
  /**
   * The conditions under which the user has stopped the database, so that it will not become
   * healthy.
   */
  readonly stopped?: readonly FieldMatch[];
  /** The fields below `status` that the operator cannot work out again. */
  readonly status?: readonly Path[];
  /** The types of the conditions that record a finished step. */
  readonly conditions?: readonly string[];
  /** The field of `status` that must match the volumes, and where users can find its value. */
  readonly identity?: { readonly name: string; readonly source: string };
  /**
   * Fields that request a one-time action. The operator repeats the action unless the status is
   * restored too.
   */
  readonly requests?: readonly Path[];
  /**
   * The kind to restore before the store, because the operator reads its status as soon as it sees
   * the store.
   */
  readonly after?: string;
  /**
   * Until this condition holds, the operator adopts restored PVCs. It recognizes them by their lack
   * of an owner reference.
   */
  readonly adoptsClaimsUntil?: FieldMatch;
}

/** The commands with which users stop an operator's pods when a restore cannot stop them itself. */
export interface ManualStop {
  /** A pod label whose value replaces NAME in the commands. */
  readonly label: string;
  /** The pods come back even while their operator is paused. */
  readonly isAlwaysNeeded?: true;
  /** Each has the arguments of one kubectl command, separated by spaces. */
  readonly stop: readonly string[];
  readonly start: readonly string[];
}

export interface OperatorRecovery {
  readonly name: string;
  readonly groups: readonly string[];
  readonly actions?: readonly OneTimeActionKinds[];
  readonly stores?: readonly DatabaseKind[];
  readonly manualStop?: ManualStop;
}
