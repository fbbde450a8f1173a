// Takes the pods of an isolated copy out of service meshes. A mesh's proxy holds its pod until it
// has reached its control plane, which the isolation forbids. Pure.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { ObjectMeta } from '../../../../core/api/generated/types.ts';
import { apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import { controllerOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { NO_MESH_ANNOTATIONS, NO_MESH_LABELS } from '../../../../core/api/ordinal/addon-marks.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../../core/api/ordinal/operator-names.ts';

const MESH_OPT_OUT = {
  // The last label is for Istio's ambient mode.
  labels: { ...NO_MESH_LABELS, 'istio.io/dataplane-mode': 'none' },
  annotations: NO_MESH_ANNOTATIONS,
};
export const MESH_KEYS = Object.values(MESH_OPT_OUT).flatMap((marks) => Object.keys(marks));

/** A pod template, or a patch to one. */
interface Template {
  metadata?: ObjectMeta | undefined;
}

/** A workload that has a controller is left as it is, because the controller would undo this. */
export function withoutMesh<T extends KubernetesObject>(object: T): T {
  const isOwnDatabase = apiGroupOf(object) === DATABASES_GROUP;
  if (controllerOf(object) || !(isOwnDatabase || podTemplateOf(object))) return object;
  const changed = structuredClone(object);
  // In a MongoDB or a Cassandra, `spec.template` is an optional patch.
  const template: Template =
    podTemplateOf(changed) ??
    ((changed as T & { spec: { template?: object } }).spec.template ??= {});
  const { overrides = [], selector } = (changed as Partial<AnySet>).spec ?? {};
  // The API server refuses a template that its selector does not match.
  const labels = Object.entries(MESH_OPT_OUT.labels).filter(
    ([key]) => !JSON.stringify(selector ?? {}).includes(`"${key}"`),
  );
  const patches = overrides.flatMap((override) => (override.template ?? []) as Template[]);
  for (const target of [template, ...patches.filter(({ metadata }) => metadata)]) {
    target.metadata = {
      ...target.metadata,
      labels: { ...target.metadata?.labels, ...Object.fromEntries(labels) },
      annotations: { ...target.metadata?.annotations, ...MESH_OPT_OUT.annotations },
    };
  }
  return changed;
}

/** The merge patch that gives a copy its original's marks back, if that had any for a mesh. */
export function meshOptInPatch(original: KubernetesObject): object | undefined {
  const { metadata }: Template = (original as Partial<AnySet>).spec?.template ?? {};
  const marks = { ...metadata?.labels, ...metadata?.annotations };
  if (controllerOf(original) || !MESH_KEYS.some((key) => key in marks)) return undefined;
  const earlier = (part: 'labels' | 'annotations') =>
    Object.fromEntries(
      Object.keys(MESH_OPT_OUT[part]).map((key) => [key, metadata?.[part]?.[key] ?? null]),
    );
  const restored = { labels: earlier('labels'), annotations: earlier('annotations') };
  return { spec: { template: { metadata: restored } } };
}
