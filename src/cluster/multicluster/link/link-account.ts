// The objects that a cluster creates for a linked cluster: a ServiceAccount with a link's
// permissions and a long-lived token, and RBAC that lets the local `ordinal controller` read the
// link's Secret.
import { may, policyRules } from '../../../core/api/custom/rights.ts';
import type { ClusterRoleBinding, Secret } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import {
  isProtectedNamespace,
  linkScopeText,
  SCOPE_ANNOTATION,
  scopeOf,
  setsRoleName,
  type LinkScope,
} from '../../../core/api/multicluster/link-scope.ts';
import {
  clusterIdOf,
  LINK_LABEL,
  LINK_NAMESPACE as namespace,
  LINK_PERMISSIONS,
  LINK_SET_PERMISSIONS,
  linkObjectName,
} from '../../../core/api/multicluster/link-secret.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  clusterRoleBindings,
  clusterRoles,
  namespaces,
  roleBindings,
  roles,
  secrets,
  serviceAccounts,
} from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { poll } from '../../../core/client/poll.ts';
import { removeLinkBindings, syncLinkBindings } from './link-bindings.ts';

/** The name of the controller's ClusterRoleBinding, which `ordinal install` creates. */
const ENGINE = 'ordinal-controller';
const RBAC = 'rbac.authorization.k8s.io';
const POLL_MS = 50;
const TOKEN_MS_MAX = 30_000;
/**
 * How long `removeLink` waits for a cluster to respond, so that an unreachable cluster does not
 * delay the removal for long.
 */
const ANSWER_MS_MAX = 10_000;

/**
 * The name of a link's token Secret. It cannot collide with another link's Secret, because link
 * names have no dots.
 */
const tokenName = (name: string) => `${linkObjectName(name)}.token`;

const readBinding = (client: Client, name: string) =>
  client.resource(clusterRoleBindings).get({ name }).catch(ignoring(isNotFound));

/**
 * The scope granted to the named cluster. Undefined if there is no grant, or it is from an earlier
 * version.
 */
export async function grantedScope(client: Client, name: string): Promise<LinkScope | undefined> {
  return scopeOf(await readBinding(client, linkObjectName(name)));
}

/** Throws OrdinalError `ORD_LINK` for a namespace that is protected or does not exist. */
export async function checkScope(
  { client, name: cluster }: { readonly client: Client; readonly name: string },
  scope: LinkScope,
): Promise<void> {
  const controller = await readBinding(client, ENGINE);
  for (const name of scope === 'all' ? [] : scope) {
    if (isProtectedNamespace(name, controller?.subjects)) {
      const message = `namespace ${name} of ${cluster} would give access to the Secrets of other links`;
      throw new OrdinalError('ORD_LINK', message, { action: 'use another namespace' });
    }
    if (await client.resource(namespaces).get({ name }).catch(ignoring(isNotFound))) continue;
    throw new OrdinalError('ORD_LINK', `${cluster} has no namespace ${name}`, {
      action: 'create it in both clusters first',
    });
  }
}

/** Creates the account for the named cluster. Idempotent. Throws `ORD_LINK` and StatusError. */
export async function createLinkAccount(
  client: Client,
  { name, ownName, scope }: { name: string; ownName: string; scope: LinkScope },
): Promise<{ token: string; ca: string }> {
  const own = linkObjectName(name);
  const apply = (resource: ResourceDefinition, fields: object, more: object = {}) => {
    const place = { name: own, ...(resource.namespaced && { namespace }) };
    const metadata = { ...place, labels: { [LINK_LABEL]: clusterIdOf(name) }, ...more };
    const object = { apiVersion: groupVersion(resource), kind: resource.kind, metadata, ...fields };
    return client.resource(resource).apply(object, { fieldManager: 'ordinal-link', force: true });
  };
  const roleRef = (kind: string) => ({ apiGroup: RBAC, kind, name: own });
  await apply(serviceAccounts, { automountServiceAccountToken: false });
  await apply(clusterRoles, { rules: policyRules(LINK_PERMISSIONS) });
  await apply(
    clusterRoles,
    { rules: policyRules(LINK_SET_PERMISSIONS) },
    { name: setsRoleName(own) },
  );
  const engine = await readBinding(client, ENGINE);
  // The local controller needs the same permissions, for sets that span both clusters.
  const subjects = [{ kind: 'ServiceAccount', namespace, name: own }, ...(engine?.subjects ?? [])];
  const scoped = { annotations: { [SCOPE_ANNOTATION]: linkScopeText(scope) } };
  const link = await apply(
    clusterRoleBindings,
    { roleRef: roleRef('ClusterRole'), subjects },
    scoped,
  );
  await syncLinkBindings(client, link as ClusterRoleBinding);
  if (engine) {
    // The controller reads the Secret of every cluster that a set spans, to find out which of them
    // it runs in.
    const names = [own, linkObjectName(ownName)];
    const reading = { ...may(secrets, 'get', 'list', 'watch'), names };
    await apply(roles, { rules: policyRules([reading]) });
    await apply(roleBindings, { roleRef: roleRef('Role'), subjects: engine.subjects });
  }
  const annotations = { 'kubernetes.io/service-account.name': own };
  const type = 'kubernetes.io/service-account-token';
  await apply(secrets, { type }, { name: tokenName(name), annotations });
  const hasToken = ({ data }: Secret) => data?.['token'] !== undefined;
  const secret = await waitForSecret(client, tokenName(name), { is: hasToken, ms: TOKEN_MS_MAX });
  if (!hasToken(secret)) {
    throw new OrdinalError(
      'ORD_LINK',
      `no token was issued for the ServiceAccount ${namespace}/${own}`,
      {
        action: 'enable the serviceaccount-token controller in that cluster',
      },
    );
  }
  const text = (key: string) => Buffer.from(secret.data?.[key] ?? '', 'base64').toString();
  return { token: text('token'), ca: text('ca.crt') };
}

/** Polls a Secret in `kube-system` until `is` holds or `ms` have passed, and returns it. */
export async function waitForSecret(
  client: Client,
  name: string,
  { is, ms }: { is: (secret: Secret) => boolean; ms: number },
): Promise<Secret> {
  const look = () => client.resource(secrets).get({ namespace, name });
  return (await poll(look, is, { timeoutMs: ms, intervalMs: POLL_MS })).last;
}

/**
 * Deletes all objects of this cluster's link to the named cluster. Returns false if there were
 * none.
 */
export async function removeLink(client: Client, name: string): Promise<boolean> {
  const own = linkObjectName(name);
  const signal = AbortSignal.timeout(ANSWER_MS_MAX);
  await client.transport.request({ method: 'GET', path: '/version', signal });
  const remove = (resource: ResourceDefinition<KubernetesObject>, one = own) =>
    client
      .resource(resource)
      .delete({ name: one, ...(resource.namespaced && { namespace }) })
      .catch(ignoring(isNotFound));
  const kinds = [secrets, serviceAccounts, clusterRoleBindings, clusterRoles, roleBindings, roles];
  const removed = await Promise.all([
    remove(secrets, tokenName(name)),
    remove(clusterRoles, setsRoleName(own)),
    ...kinds.map((resource) => remove(resource)),
  ]);
  await removeLinkBindings(client, own, { except: [] });
  return removed.some((answer) => answer !== undefined);
}
