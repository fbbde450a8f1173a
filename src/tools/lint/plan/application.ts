// One version of an application, decoded and indexed, so that the rules take linear time.
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import { DecodeError, type ValuePath } from '../../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../../core/api/meta/decode.ts';
import { isJsonObject, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { builtinTypes } from '../../../core/api/meta/type-model.ts';
import { type AnySet, type AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { workloadOf, type Workload } from '../../catalog/plan/data/workload.ts';
import { identityOf } from './object-names.ts';

export interface Application {
  /** The decoded objects, including hooks, by `identityOf`. */
  readonly objects: ReadonlyMap<string, KubernetesObject>;
  /** The objects as they were written, with their nulls. */
  readonly manifests: ReadonlyMap<string, KubernetesObject>;
  /** By the `identityOf` of their objects. */
  readonly workloads: ReadonlyMap<string, Workload>;
  /** The workloads that mount a PVC, by its `NAMESPACE/NAME`. */
  readonly users: ReadonlyMap<string, readonly Workload[]>;
  /** Objects with a field of the wrong type, which the API server would reject, and why. */
  readonly malformed: ReadonlyMap<KubernetesObject, DecodeError>;
}

/**
 * Caches decoded renders, because several steps need the same one, and decoding takes longer than
 * most rules do.
 */
const DECODED = new WeakMap<readonly KubernetesObject[], Application>();

export function applicationOf(rendered: readonly KubernetesObject[]): Application {
  const application = DECODED.get(rendered) ?? indexed(rendered);
  DECODED.set(rendered, application);
  return application;
}

function indexed(rendered: readonly KubernetesObject[]): Application {
  const objects = new Map<string, KubernetesObject>();
  const workloads = new Map<string, Workload>();
  const users = new Map<string, Workload[]>();
  const malformed = new Map<KubernetesObject, DecodeError>();
  for (const object of rendered) {
    try {
      objects.set(identityOf(object), decoded(object));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      // A malformed hook is not reported, because the hook may never run.
      if (!isHook(object)) malformed.set(object, error);
    }
  }
  for (const [identity, object] of objects) {
    const workload = isHook(object) ? undefined : workloadOf(object);
    if (!workload) continue;
    workloads.set(identity, workload);
    for (const name of workload.disks.flatMap(({ claims }) => claims)) {
      append(users, `${workload.namespace}/${name}`, workload);
    }
  }
  const manifests = new Map(rendered.map((object) => [identityOf(object), object]));
  return { objects, manifests, workloads, users, malformed };
}

/**
 * Cached, because a repository's object is decoded both for its application and for its cluster.
 */
const DECODED_OBJECTS = new WeakMap<KubernetesObject, KubernetesObject>();

/**
 * Decodes the object as the API server does: drops nulls and unknown fields, and checks the types.
 */
function decoded(object: KubernetesObject): KubernetesObject {
  const result = DECODED_OBJECTS.get(object) ?? decode(object);
  DECODED_OBJECTS.set(object, result);
  return result;
}

const UNKNOWN_FIELDS = new WeakMap<KubernetesObject, readonly ValuePath[]>();

/** What decoding has dropped from one of an application's `manifests`. */
export const unknownFieldsOf = (manifest: KubernetesObject) => UNKNOWN_FIELDS.get(manifest) ?? [];

function decode(object: KubernetesObject): KubernetesObject {
  const isSet = object.kind === 'OrdinalSet';
  checkPatches(object);
  // The schemas in CRDs are large, and the rules read none of them.
  const isKnown = isBuiltIn(object) && object.kind !== 'CustomResourceDefinition';
  const type = isSet ? 'StatefulSet' : object.kind;
  if (!(isSet || isKnown) || !builtinTypes.type(type)) {
    const metadata = decodeObject(object.metadata as Json, { type: 'ObjectMeta' }).object;
    return { ...object, metadata };
  }
  const unknown: ValuePath[] = [];
  const { object: fields } = decodeObject(object as unknown as Json, { type, unknown });
  UNKNOWN_FIELDS.set(object, unknown);
  const known = { ...(fields as unknown as AnySet), apiVersion: object.apiVersion };
  return isSet ? withOwnFieldsOf(object, known) : known;
}

/** Throws DecodeError for the patches of templates, whose types the API server cannot check. */
function checkPatches(object: KubernetesObject): void {
  const { spec } = object as { spec?: { template?: Json; overrides?: Json } };
  const check = (patch: Json | undefined, type: string, path: ValuePath) => {
    try {
      if (patch) decodeObject(patch, { type });
    } catch (error) {
      if (error instanceof DecodeError) error.path = ['spec', ...path, ...error.path];
      throw error;
    }
  };
  if (object.apiVersion.startsWith(`${DATABASES_GROUP}/`))
    check(spec?.template, 'PodTemplateSpec', ['template']);
  const overrides =
    object.kind === 'OrdinalSet' && Array.isArray(spec?.overrides) ? spec.overrides : [];
  // An override has the two templates under the same names as the spec of a StatefulSet.
  for (const [at, override] of overrides.entries()) {
    const { template = null, volumeClaimTemplates = null } = isJsonObject(override) ? override : {};
    check({ template, volumeClaimTemplates }, 'StatefulSetSpec', ['overrides', at]);
  }
}

/** Keeps the OrdinalSet-specific fields that the rules read, if they have the right type. */
function withOwnFieldsOf({ spec }: AnySet, set: AnySet): AnySet {
  const { minAvailable, ordinals = {}, hooks, overrides } = spec ?? {};
  const isScalar = (value: unknown) => typeof value === 'number' || typeof value === 'string';
  const lists = (['removed', 'offline'] as const).flatMap((name) => {
    const list = ordinals?.[name];
    return Array.isArray(list) && list.every(isScalar) ? [[name, list] as const] : [];
  });
  const own = {
    ...(isScalar(minAvailable) && { minAvailable }),
    ...(isJsonObject(hooks) && { hooks }),
    ...(Array.isArray(overrides) && overrides.every(isJsonObject) && { overrides }),
    ...(lists.length > 0 && { ordinals: { ...set.spec?.ordinals, ...Object.fromEntries(lists) } }),
  };
  return set.spec ? { ...set, spec: { ...set.spec, ...own } as AnySetSpec } : set;
}

/**
 * Whether the object is a Helm or Argo CD hook. A hook is recreated when it is needed, and is not
 * deleted when it is removed from the chart.
 */
export function isHook(object: KubernetesObject): boolean {
  const ofArgo = object.metadata.annotations?.['argocd.argoproj.io/hook'];
  return hookEventsOf(object).length > 0 || ofArgo !== undefined;
}

export function objectsOfKind<T extends KubernetesObject>(
  { objects }: Application,
  kind: string,
): T[] {
  return [...objects.values()].filter((object) => object.kind === kind && isBuiltIn(object)) as T[];
}
