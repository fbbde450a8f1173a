// Keeps one RoleBinding in each namespace that a linked cluster may use, and none elsewhere.
import type { ClusterRoleBinding } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import {
  isProtectedNamespace,
  scopeOf,
  setsRoleName,
} from '../../../core/api/multicluster/link-scope.ts';
import { namespaces, roleBindings } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';

const RBAC = 'rbac.authorization.k8s.io';

/**
 * Syncs the RoleBindings of one link. `link` is the link's ClusterRoleBinding, which holds its
 * scope and its subjects.
 */
export async function syncLinkBindings(client: Client, link: ClusterRoleBinding): Promise<void> {
  const scope = scopeOf(link);
  if (scope === undefined) return;
  const { subjects } = link;
  const name = setsRoleName(nameOf(link));
  const wanted = (await listAll(client.resource(namespaces), {})).items
    .filter((namespace) => !isTerminating(namespace))
    .map(nameOf)
    .filter(
      (candidate) =>
        !isProtectedNamespace(candidate, subjects) &&
        (scope === 'all' || scope.includes(candidate)),
    );
  await removeLinkBindings(client, nameOf(link), { except: wanted });
  const owner = { apiVersion: `${RBAC}/v1`, kind: link.kind, name: nameOf(link), uid: uidOf(link) };
  const isGone = (error: unknown) => isNotFound(error) || isNamespaceTerminating(error);
  for (const namespace of wanted) {
    const metadata = { namespace, name, labels: link.metadata.labels, ownerReferences: [owner] };
    const roleRef = { apiGroup: RBAC, kind: 'ClusterRole', name };
    const binding = { apiVersion: `${RBAC}/v1`, kind: 'RoleBinding', metadata, roleRef, subjects };
    const options = { fieldManager: 'ordinal-link', force: true };
    await client.resource(roleBindings).apply(binding, options).catch(ignoring(isGone));
  }
}

export async function removeLinkBindings(
  client: Client,
  linkObject: string,
  { except }: { readonly except: readonly string[] },
): Promise<void> {
  const api = client.resource(roleBindings);
  const name = setsRoleName(linkObject);
  const { items } = await listAll(api, { fieldSelector: `metadata.name=${name}` });
  for (const namespace of items
    .map(namespaceOf)
    .filter((candidate) => !except.includes(candidate))) {
    await api.delete({ namespace, name }).catch(ignoring(isNotFound));
  }
}
