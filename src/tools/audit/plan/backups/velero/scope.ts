// Which volumes a Backup of Velero selects, and for which pods it runs hooks.
import type { LabelSelector } from '../../../../../core/api/generated/types.ts';
import { matchesSelector } from '../../../../../core/api/meta/match-selector.ts';
import {
  isJsonObject,
  namespaceOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { matchesGlob } from '../../../../../core/base/pure/globs.ts';
import { fieldOf, listAt, textsAt } from '../../../../lint/plan/effect/fields.ts';
import type { Volume } from '../../volume.ts';

export const VELERO_EXCLUDE_LABEL = 'velero.io/exclude-from-backup';
const CLAIMS = /^(\*|persistentvolumeclaims?|pvc)$/i;
/**
 * The resource names that make a Backup include PVCs. Pods are among them, because Velero adds the
 * PVCs of the pods that it stores.
 */
const BRINGS_CLAIMS = /^(\*|persistentvolumeclaims?|pvc|pods?|po)$/i;
const VOLUMES = /^(persistentvolumes?|pv)$/i;

/**
 * Whether the namespace filters of `spec` select the namespace. `spec` is the spec of a Backup or
 * of one of its hooks.
 */
export function includesNamespace(spec: unknown, namespace: string): boolean {
  const has = (patterns: string[]) => patterns.some((pattern) => matchesGlob(namespace, pattern));
  const included = textsAt(spec, 'includedNamespaces');
  return (included.length === 0 || has(included)) && !has(textsAt(spec, 'excludedNamespaces'));
}

function hasLabelsOf(spec: unknown, { metadata }: KubernetesObject): boolean {
  const selectors = [fieldOf(spec, 'labelSelector'), ...listAt(spec, 'orLabelSelectors')].filter(
    isJsonObject,
  );
  return selectors.length === 0 || selectors.some((object) => selects(object, metadata.labels));
}

/** Whether the Backup stores the PVC and its PersistentVolume. */
export function selectsVolume(spec: unknown, { claim, persistent, pods }: Volume): boolean {
  const kinds = (list: string) => [
    ...textsAt(spec, `${list}Resources`),
    ...textsAt(spec, `${list}NamespaceScopedResources`),
  ];
  const included = kinds('included');
  return (
    includesNamespace(spec, namespaceOf(claim)) &&
    (included.length === 0 || included.some((resource) => BRINGS_CLAIMS.test(resource))) &&
    !kinds('excluded').some((kind) => CLAIMS.test(kind) || VOLUMES.test(kind)) &&
    ![claim, persistent].some(
      (object) => object?.metadata.labels?.[VELERO_EXCLUDE_LABEL] === 'true',
    ) &&
    [claim, ...pods].some((object) => hasLabelsOf(spec, object))
  );
}

/** Whether a command runs in a pod of the volume before its files are read. */
export function hasHook(spec: unknown, { pods }: Volume): boolean {
  const hooks = listAt(spec, 'hooks.resources').filter((hook) => listAt(hook, 'pre').length > 0);
  return pods.some(
    (pod) =>
      ['pre.', ''].some(
        (phase) => pod.metadata.annotations?.[`${phase}hook.backup.velero.io/command`],
      ) ||
      hooks.some((hook) => includesNamespace(hook, namespaceOf(pod)) && hasLabelsOf(hook, pod)),
  );
}

/** Velero takes one group snapshot of the PVCs that share a value of this label. */
export function snapshotsSeparately(spec: unknown, volume: Volume): boolean {
  const ownKey = fieldOf(spec, 'volumeGroupSnapshotLabelKey');
  const key = typeof ownKey === 'string' && ownKey !== '' ? ownKey : 'velero.io/volume-group';
  return !volume.claim.metadata.labels?.[key] && !hasHook(spec, volume);
}

/** Velero fails a backup whose selector is not valid. */
function selects(selector: LabelSelector, labels: Record<string, string> | undefined): boolean {
  try {
    return matchesSelector(selector, labels);
  } catch {
    return false;
  }
}
