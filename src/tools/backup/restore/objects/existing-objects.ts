// What a restore does about an object that already exists. Pure.
import type { ServiceAccount } from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { statusOf, databaseKindOf } from '../../../catalog/plan/judge-recovery.ts';
import { withoutNodePorts } from '../../objects/renamed-objects.ts';
import { withoutClusterFields } from '../../objects/stored-objects.ts';

const BUILT_IN_NAMESPACES = /^(default|kube-(system|public|node-lease))$/;

/**
 * True for the objects that the cluster creates by itself, which therefore always exist before a
 * restore.
 */
function isCreatedByCluster(object: KubernetesObject): boolean {
  const kind = groupKindOf(object);
  if (kind === '/Namespace') return BUILT_IN_NAMESPACES.test(nameOf(object));
  return kind === '/ServiceAccount' && nameOf(object) === 'default';
}

/**
 * For an object that the cluster creates by itself, returns a merge patch with what users had added
 * to it, such as labels. The patch changes no existing value.
 */
export function userAdditionsPatch(
  live: KubernetesObject,
  wanted: KubernetesObject,
): object | undefined {
  if (!isCreatedByCluster(wanted)) return undefined;
  const missing = (field: 'labels' | 'annotations') => {
    const isMissing = ([key]: [string, string]) => live.metadata[field]?.[key] === undefined;
    return Object.fromEntries(Object.entries(wanted.metadata[field] ?? {}).filter(isMissing));
  };
  const present = live as ServiceAccount;
  const account = wanted as ServiceAccount;
  const { imagePullSecrets: known = [] } = present;
  const added = (account.imagePullSecrets ?? []).filter(
    ({ name }) => !known.some((reference) => reference.name === name),
  );
  const { automountServiceAccountToken } = account;
  const isUnset = present.automountServiceAccountToken === undefined;
  const fields = {
    ...(added.length > 0 && { imagePullSecrets: [...known, ...added] }),
    ...(isUnset && automountServiceAccountToken !== undefined && { automountServiceAccountToken }),
  };
  const metadata = { labels: missing('labels'), annotations: missing('annotations') };
  const isEmpty = [fields, ...Object.values(metadata)].every((part) => semanticEqual(part, {}));
  return isEmpty ? undefined : { ...fields, metadata };
}

/**
 * Whether the two objects differ in anything but their metadata. PVCs never count as different,
 * because a restore may have changed their class.
 */
export function differsFromLiveObject(live: KubernetesObject, wanted: KubernetesObject): boolean {
  const identity = statusOf(wanted) && databaseKindOf(wanted)?.identity?.name;
  const content = (object: KubernetesObject) => {
    const { metadata: _metadata, ...rest } = withoutNodePorts(withoutClusterFields(object));
    return { ...rest, status: identity && statusOf(object)?.[identity] };
  };
  return !isClaim(wanted) && !semanticEqual(content(live), content(wanted));
}
