// Gives the objects of a backup other names, so that a restored copy can run beside the original.
// Pure.
import type { RoleBinding, Service } from '../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { HELM_RELEASE_NAMESPACE } from '../../../core/api/meta/helm-release.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isJsonObject,
  nameOf,
  namespaceOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import { POD_NAME_LABEL } from '../../../core/volume-copy/plan/member.ts';
import { NAMED_VOLUME_ANNOTATION } from './plan/own-volume.ts';
import { ordinalInName } from './set-objects.ts';
import { withoutAssignedFields } from './stored-objects.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const NAMESPACE_LABEL = 'kubernetes.io/metadata.name';

/** Moves the objects to another namespace, and drops the cluster-scoped ones. */
export function inNamespace(
  objects: readonly KubernetesObject[],
  namespace: string,
): KubernetesObject[] {
  const namespaced = objects.filter((object) => namespaceOf(object) !== '');
  return namespaced.map((object) => {
    const old = namespaceOf(object);
    const moved = withReleaseIn(withoutNodePorts(withCopyMetadata(object, { namespace })), old);
    if (groupKindOf(moved) === 'networking.k8s.io/NetworkPolicy') {
      // A NetworkPolicy that selects its own namespace by name must select the new one. Otherwise
      // it would allow traffic between the copy and the original.
      return withSelectors(moved, (labels) =>
        labels[NAMESPACE_LABEL] === old ? { ...labels, [NAMESPACE_LABEL]: namespace } : labels,
      );
    }
    if (groupKindOf(moved) !== 'rbac.authorization.k8s.io/RoleBinding') return moved;
    const { subjects = [] } = moved as RoleBinding;
    const movedSubjects = subjects.map((subject) =>
      subject.namespace === namespaceOf(object) ? { ...subject, namespace } : subject,
    );
    return { ...moved, subjects: movedSubjects } as KubernetesObject;
  });
}

/** Helm takes over only objects that name the namespace of their release. */
function withReleaseIn(moved: KubernetesObject, old: string): KubernetesObject {
  const { annotations } = moved.metadata;
  if (annotations?.[HELM_RELEASE_NAMESPACE] !== old) return moved;
  const changed = { ...annotations, [HELM_RELEASE_NAMESPACE]: namespaceOf(moved) };
  return withCopyMetadata(moved, { annotations: changed });
}

/**
 * Renames the set with its PVCs, Services, PodDisruptionBudgets and NetworkPolicies. Its pods get
 * other labels, or the Services of the original would select them too.
 */
export function renameSet(
  objects: readonly KubernetesObject[],
  { set, name }: { set: AnySet; name: string },
): KubernetesObject[] {
  const old = nameOf(set);
  const rename = (text: string) => otherName(text, { old, name });
  const claimName = (claim: string) => {
    const parts = memberClaimParts(claim, set);
    return parts ? `${parts.template}-${name}-${parts.ordinal}` : rename(claim);
  };
  const relabel = relabelling(selectedLabels(objects, set), { old, name });
  return objects.map((object) => {
    const kind = groupKindOf(object);
    const renamed = withCopyMetadata(object, {
      name: kind === '/PersistentVolumeClaim' ? claimName(nameOf(object)) : rename(nameOf(object)),
    });
    if (kind === '/PersistentVolumeClaim') {
      const { labels } = renamed.metadata;
      return labels ? withCopyMetadata(renamed, { labels: relabel(labels) }) : renamed;
    }
    if (selectsPods(object)) return withCopySelector(object, relabel, { old, name });
    if (!isSet(renamed)) return object;
    return renamedSet(withPodLabels(renamed, relabel), { rename, claimName });
  });
}

interface Renaming {
  readonly old: string;
  readonly name: string;
}

export const selectsPods = (object: KubernetesObject) =>
  ['/Service', 'policy/PodDisruptionBudget', 'networking.k8s.io/NetworkPolicy'].includes(
    groupKindOf(object),
  );

/** A Service, PodDisruptionBudget or NetworkPolicy for the pods of the copy. */
export function withCopySelector(
  object: KubernetesObject,
  relabel: Relabel,
  renaming: Renaming,
): KubernetesObject {
  const renamed = withCopyMetadata(object, { name: otherName(nameOf(object), renaming) });
  if (object.kind === 'Service') {
    const { spec } = renamed as Service;
    const selector = spec?.selector ? { selector: relabel(spec.selector) } : {};
    return withoutNodePorts({ ...renamed, spec: { ...spec, ...selector } } as Service);
  }
  const changed = withSelectors(renamed, relabel);
  // A NetworkPolicy that uses no label of the set, such as a default deny, already applies to the
  // copy and is left unchanged.
  return object.kind === 'NetworkPolicy' && jsonEqual(changed, renamed) ? object : changed;
}

/**
 * The name of a related object in the copy. If `web` is renamed to `copy`, `web-read` becomes
 * `copy-read` and `nginx` becomes `copy-nginx`.
 */
function otherName(text: string, { old, name }: Renaming): string {
  const isOwn = text === old || text.startsWith(`${old}-`);
  return isOwn ? name + text.slice(old.length) : `${name}-${text}`;
}

type Labels = Record<string, string>;
type Relabel = (labels: Labels) => Labels;

/** `key=value` by which the set, its Services and its budgets find the pods. */
function selectedLabels(objects: readonly KubernetesObject[], set: AnySet): ReadonlySet<string> {
  const selectors = objects.flatMap((object) => {
    const { selector } = (object as { spec?: { selector?: JsonObject } }).spec ?? {};
    return selector
      ? [(isJsonObject(selector['matchLabels']) && selector['matchLabels']) || selector]
      : [];
  });
  const labels = Object.entries(set.spec?.template.metadata?.labels ?? {});
  const isSelected = ([key, value]: [string, string]) =>
    selectors.some((selector) => selector[key] === value);
  return new Set(labels.filter(isSelected).map(([key, value]) => `${key}=${value}`));
}

function relabelling(selected: ReadonlySet<string>, renaming: Renaming): Relabel {
  const changes = (key: string, value: string) =>
    selected.has(`${key}=${value}`) ||
    (key === POD_NAME_LABEL && ordinalInName(value, renaming.old) !== undefined);
  return (labels) =>
    Object.fromEntries(
      Object.entries(labels).map(([key, value]) => [
        key,
        changes(key, value) ? otherName(value, renaming) : value,
      ]),
    );
}

/** A set whose pods have other labels, also in their affinity and spread constraints. */
export function withPodLabels(set: AnySet, relabel: Relabel): AnySet {
  const changed = withSelectors(set, relabel) as AnySet;
  if (!changed.spec) return changed;
  const { template } = changed.spec;
  const metadata = { ...template.metadata, labels: relabel(template.metadata?.labels ?? {}) };
  return { ...changed, spec: { ...changed.spec, template: { ...template, metadata } } };
}

/** Rewrites all label selectors in a value, at any depth, for the new labels. */
function withSelectors(object: KubernetesObject, relabel: Relabel): KubernetesObject {
  const change = (value: Json): Json => {
    if (Array.isArray(value)) return value.map(change);
    if (!isJsonObject(value)) return value;
    const { key, values } = value;
    if (typeof key === 'string' && value['operator'] === 'In' && Array.isArray(values)) {
      return {
        ...value,
        values: (values as string[]).map((one) => relabel({ [key]: one })[key] ?? one),
      };
    }
    return Object.fromEntries(
      Object.entries(value).map(([name, member]) => [
        name,
        name === 'matchLabels' ? relabel(member as Labels) : change(member),
      ]),
    );
  };
  return change(object as unknown as Json) as unknown as KubernetesObject;
}

interface Names {
  readonly rename: (text: string) => string;
  readonly claimName: (claim: string) => string;
}

function renamedSet(set: AnySet, { rename, claimName }: Names): KubernetesObject {
  const { spec } = set;
  if (!spec) return set;
  const { template, serviceName } = spec;
  const volumes = template.spec?.volumes?.map((volume) => {
    const claim = volume.persistentVolumeClaim;
    if (!claim) return volume;
    return {
      ...volume,
      persistentVolumeClaim: { ...claim, claimName: claimName(claim.claimName) },
    };
  });
  const podSpec = { ...template.spec, ...(volumes ? { volumes } : {}) };
  return {
    ...set,
    spec: {
      ...spec,
      ...(serviceName ? { serviceName: rename(serviceName) } : {}),
      template: { ...template, spec: podSpec },
    },
  } as KubernetesObject;
}

/** Drops the node ports and fixed addresses of a copied Service, which the original may use. */
export function withoutNodePorts(object: KubernetesObject): KubernetesObject {
  if (groupKindOf(object) !== '/Service') return object;
  const service = withoutAssignedFields(object) as Service;
  const ports = service.spec?.ports?.map(({ nodePort: _taken, ...port }) => port);
  return ports ? ({ ...service, spec: { ...service.spec, ports } } as KubernetesObject) : service;
}

/**
 * Applies `changed` to the metadata. It also drops the annotations that refer to the original: its
 * named volume and its last applied configuration.
 */
export function withCopyMetadata(
  object: KubernetesObject,
  changed: Partial<KubernetesObject['metadata']>,
): KubernetesObject {
  const { annotations, ...rest } = object.metadata;
  const { [LAST_APPLIED]: _old, [NAMED_VOLUME_ANNOTATION]: _volume, ...kept } = annotations ?? {};
  const others = Object.keys(kept).length > 0 ? { annotations: kept } : {};
  return { ...object, metadata: { ...rest, ...others, ...changed } };
}
