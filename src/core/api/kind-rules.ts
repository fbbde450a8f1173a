// The pure rules that the API server applies to a kind: defaults, preparation and validation.
// apiserver/served-kinds.ts lists them for each kind.
import type { EmulatedVersion } from './emulated-version.ts';
import type { KubernetesObject } from './meta/object.ts';
import type { StatusCause } from './meta/status-error.ts';

/** The server state that rules may read. */
export interface RuleContext {
  /** Explicit settings; a gate that is absent has the default of `emulatedVersion`. */
  readonly featureGates: ReadonlyMap<string, boolean>;
  readonly emulatedVersion: EmulatedVersion;
  /** The time of the request, RFC 3339 in UTC with whole seconds. */
  readonly now: string;
  /** Who creates the object. */
  readonly requestor?: Requestor | undefined;
  /** True while the result of a server-side apply gets its defaults. */
  readonly isApplied?: boolean;
}

/** The user information that objects record. */
export interface Requestor {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** Validation messages for a name; with `prefix`, for the base of a generated name. */
export type NameRule = (name: string, prefix: boolean) => string[];

/** Reads one selectable field; the empty string when unset. */
export type FieldGetter<T> = { bivarianceHack(object: T): string }['bivarianceHack'];

/**
 * The rules of one kind, including the metadata rules that all kinds share. `applyDefaults` and the
 * `prepareFor…` functions modify `object`, which must be a private mutable copy. They never modify
 * `old`. A write runs these steps in order: applyDefaults → admission → name generation →
 * prepareFor… → validate… → warnings → store.
 */
export interface KindRules<T extends KubernetesObject = KubernetesObject> {
  /** Fills defaults in place (API-923). */
  applyDefaults(object: T, context: RuleContext): void;
  /** Clears status and server-only metadata, sets generation 1 where the kind has one. */
  prepareForCreate(object: T, context: RuleContext): void;
  /** Keeps status and system metadata of `old`; grows the generation (API-404). */
  prepareForUpdate(object: T, old: T, context: RuleContext): void;
  /** As prepareForUpdate for the status subresource: keeps the spec of `old`. */
  prepareForStatusUpdate(object: T, old: T, context: RuleContext): void;
  /** The causes of a 422 in upstream's order; empty when valid. */
  validate(object: T, context: RuleContext): StatusCause[];
  validateUpdate(object: T, old: T, context: RuleContext): StatusCause[];
  validateStatusUpdate(object: T, old: T, context: RuleContext): StatusCause[];
  /** Texts for Warning headers of a create (`old` undefined) or an update. */
  warnings(object: T, old: T | undefined): string[];
  /** As warnings, for a write of the status. */
  statusWarnings(object: T): string[];
  /** True for kinds whose objects have metadata.generation. */
  readonly generation: boolean;
  /** PUT without resourceVersion is accepted (API-304). */
  readonly unconditionalUpdate: boolean;
  /** PUT of an absent name creates it (API-301). */
  readonly createOnUpdate: boolean;
  readonly hasStatus: boolean;
  readonly nameRule: NameRule;
  /** Selectable fields besides metadata.name and metadata.namespace (API-518). */
  readonly fieldSelectors: Readonly<Record<string, FieldGetter<T>>>;
}
