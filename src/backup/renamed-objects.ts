// Objects of a backup under other names, so that what is restored can live beside what is there.
// Pure.
import type { RoleBinding, Service } from '../api/generated/types.ts';
import {
  isJsonObject,
  nameOf,
  namespaceOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../api/meta/object.ts';
import type { AnySet } from '../api/ordinal/any-set.ts';
import { groupKindOf } from './kept-objects.ts';
import { isSet, memberClaimParts } from './set-objects.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** All in one other namespace; what has none is left out. */
export function inNamespace(
  objects: readonly KubernetesObject[],
  namespace: string,
): KubernetesObject[] {
  const namespaced = objects.filter((object) => namespaceOf(object) !== '');
  return namespaced.map((object) => {
    const moved = withoutNodePorts(withMetadata(object, { namespace }));
    if (groupKindOf(moved) !== 'rbac.authorization.k8s.io/RoleBinding') return moved;
    const { subjects = [] } = moved as RoleBinding;
    const movedSubjects = subjects.map((subject) =>
      subject.namespace === namespaceOf(object) ? { ...subject, namespace } : subject,
    );
    return { ...moved, subjects: movedSubjects } as KubernetesObject;
  });
}

/**
 * The set with its claims, Services and budgets under another name. Its pods get other labels, or
 * the Services of the old set would lead to them too.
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
  const relabel = relabelling(selectedLabels(objects, set), rename);
  return objects.map((object) => {
    const kind = groupKindOf(object);
    const renamed = withMetadata(object, {
      name: kind === '/PersistentVolumeClaim' ? claimName(nameOf(object)) : rename(nameOf(object)),
    });
    if (kind === '/PersistentVolumeClaim') {
      const { labels } = renamed.metadata;
      return labels ? withMetadata(renamed, { labels: relabel(labels) }) : renamed;
    }
    if (kind === '/Service') {
      const { spec } = renamed as Service;
      const selector = spec?.selector ? { selector: relabel(spec.selector) } : {};
      return withoutNodePorts({ ...renamed, spec: { ...spec, ...selector } } as Service);
    }
    if (kind === 'policy/PodDisruptionBudget') return withSelectors(renamed, relabel);
    if (!isSet(renamed)) return object;
    return renamedSet(withPodLabels(renamed, relabel), { rename, claimName });
  });
}

/** `web` → `copy`: `web-read` → `copy-read`, `nginx` → `copy-nginx`. */
function otherName(text: string, { old, name }: { old: string; name: string }): string {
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

function relabelling(selected: ReadonlySet<string>, rename: (text: string) => string): Relabel {
  return (labels) =>
    Object.fromEntries(
      Object.entries(labels).map(([key, value]) => [
        key,
        selected.has(`${key}=${value}`) ? rename(value) : value,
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

/** With the label selectors in it, wherever they are, for the other labels. */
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

/** The first Service may still have them. */
export function withoutNodePorts(object: KubernetesObject): KubernetesObject {
  const { spec } = object as Service;
  if (groupKindOf(object) !== '/Service' || !spec?.ports) return object;
  const ports = spec.ports.map(({ nodePort: _taken, ...port }) => port);
  return { ...object, spec: { ...spec, ports } } as KubernetesObject;
}

/** What was applied speaks of the old names, and kubectl would believe it. */
export function withMetadata(
  object: KubernetesObject,
  changed: Partial<KubernetesObject['metadata']>,
): KubernetesObject {
  const { annotations, ...rest } = object.metadata;
  const { [LAST_APPLIED]: _old, ...kept } = annotations ?? {};
  const others = Object.keys(kept).length > 0 ? { annotations: kept } : {};
  return { ...object, metadata: { ...rest, ...others, ...changed } };
}
