// Computes the object that the API server receives for a deployer's update, and whether it rejects
// it.
import { DEFAULT_VERSION } from '../../../../core/api/emulated-version.ts';
import type {
  PersistentVolumeClaim,
  Service,
  StatusCause,
} from '../../../../core/api/generated/types.ts';
import type { KindRules, RuleContext } from '../../../../core/api/kind-rules.ts';
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { JsonObject, KubernetesObject } from '../../../../core/api/meta/object.ts';
import { mergeManifest } from '../../../../core/api/meta/patch/merge-manifest.ts';
import { builtinTypes } from '../../../../core/api/meta/type-model.ts';
import type { KindRulesLookup } from '../renders.ts';

const CONTEXT: RuleContext = {
  featureGates: new Map(),
  emulatedVersion: DEFAULT_VERSION,
  now: '2000-01-01T00:00:00Z',
};

/** Stands for the address that the cluster has given to a Service. */
export const ALLOCATED_IP = '192.0.2.1';

/** Stands for the name of the volume to which the cluster has bound a PVC. */
const BOUND_VOLUME = 'the-bound-volume';

export interface ThreeWayMergeInput {
  /** The manifest that was applied before. Its fields are removed if `wanted` lacks them. */
  readonly original: KubernetesObject;
  readonly wanted: KubernetesObject;
  /** The live object if it has a UID, and otherwise the manifest that created it. */
  readonly stored: KubernetesObject;
}

/** A three-way merge, which keeps the fields that the cluster has set. */
function mergedObject({ original, wanted, stored }: ThreeWayMergeInput): KubernetesObject {
  const kind = isBuiltIn(wanted) && builtinTypes.type(wanted.kind) ? wanted.kind : undefined;
  const versions = { applied: asJson(original), wanted: asJson(wanted), live: asJson(stored) };
  return structuredClone(mergeManifest(versions, { kind })) as unknown as KubernetesObject;
}

const asJson = (object: object) => object as JsonObject;

/** The object as a cluster has it some time after its creation. */
export function storedObject(manifest: KubernetesObject, rules: KindRules): KubernetesObject {
  const object = structuredClone(manifest);
  rules.applyDefaults(object, CONTEXT);
  if (object.kind === 'Service') {
    const { spec = {} } = object as Service;
    if (spec.type !== 'ExternalName') spec.clusterIP ||= ALLOCATED_IP;
  }
  object.metadata.uid = 'stored';
  rules.prepareForCreate(object, CONTEXT);
  Object.assign(object.metadata, { uid: 'stored', resourceVersion: '1' });
  if (object.kind === 'PersistentVolumeClaim') {
    const claim = object as PersistentVolumeClaim;
    claim.spec = { ...claim.spec, volumeName: claim.spec?.volumeName ?? BOUND_VOLUME };
    claim.status = { phase: 'Bound', capacity: claim.spec.resources?.requests ?? {} };
  }
  return object;
}

export interface Update {
  readonly stored: KubernetesObject;
  /** With the server's defaults. */
  readonly updated: KubernetesObject;
  readonly rules: KindRules;
}

const ROLLS_OUT = new Set(['StatefulSet', 'Deployment', 'DaemonSet']);

function withoutFreeFields(object: KubernetesObject): JsonObject {
  const { labels: _labels, annotations: _annotations, ...metadata } = object.metadata;
  if (!ROLLS_OUT.has(object.kind)) return asJson({ ...object, metadata });
  const { template: _template, ...spec } = (object as { spec?: JsonObject }).spec ?? {};
  return asJson({ ...object, metadata, spec });
}

const isLive = ({ metadata }: KubernetesObject) => metadata.uid !== undefined;

/**
 * Whether the update changes only labels, annotations and pod templates, which are all mutable.
 * That is true of most upgrades.
 */
export const changesOnlyMutableFields = ({ wanted, stored }: ThreeWayMergeInput) =>
  !isLive(stored) && jsonEqual(withoutFreeFields(stored), withoutFreeFields(wanted));

const volumeOf = (object: KubernetesObject) => (object as PersistentVolumeClaim).spec ?? {};

export const namesBoundVolume = (stored: KubernetesObject, wanted: KubernetesObject) =>
  volumeOf(stored).volumeName === BOUND_VOLUME && Boolean(volumeOf(wanted).volumeName);

/** Undefined if the rules of the kind are not known. */
export function updateOf(
  versions: ThreeWayMergeInput,
  rulesOf: KindRulesLookup,
): Update | undefined {
  const rules = rulesOf(versions.wanted);
  // CRDs are not decoded, because their schemas are large.
  if (!rules || versions.wanted.kind === 'CustomResourceDefinition') return undefined;
  const stored = isLive(versions.stored) ? versions.stored : storedObject(versions.stored, rules);
  const updated = mergedObject({ ...versions, stored });
  // A volume name that the manifest adds is assumed to be that of the bound volume. A separate rule
  // warns that this is not known.
  if (namesBoundVolume(stored, updated)) volumeOf(updated).volumeName = BOUND_VOLUME;
  rules.applyDefaults(updated, CONTEXT);
  rules.prepareForUpdate(updated, stored, CONTEXT);
  return { stored, updated, rules };
}

export interface Rejection {
  readonly causes: readonly StatusCause[];
  readonly changes: readonly FieldChange[];
}

/**
 * Returns why the API server rejects the update. Errors that would also apply to a new object are
 * ignored.
 */
export function rejectionOf({ stored, updated, rules }: Update): Rejection | undefined {
  const ofUpdate = rules.validateUpdate(updated, stored, CONTEXT);
  if (ofUpdate.length === 0) return undefined;
  const keyOf = ({ field, message }: StatusCause) => `${field} ${message}`;
  const anyway = new Set(rules.validate(updated, CONTEXT).map(keyOf));
  const causes = ofUpdate.filter((cause) => !anyway.has(keyOf(cause)));
  return causes.length === 0 ? undefined : { causes, changes: changedFields(stored, updated) };
}
