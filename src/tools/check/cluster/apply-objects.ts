// Applies and deletes manifests through the API.
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isAlreadyExists, StatusError } from '../../../core/api/meta/status-error.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { KindFinder } from '../../../core/client/kind-finder.ts';
import { poll } from '../../../core/client/poll.ts';
import { deleteObjectAt } from '../../../core/volume-guard/guard.ts';
import type { CheckedCluster } from '../checked-cluster.ts';
import { changedImmutableFields, isAboutImmutableFields } from './immutable-fields.ts';

/** An operator in the same manifests needs this long to serve its webhooks. */
const WEBHOOK_MS_MAX = 60_000;
const CRD_MS_MAX = 5000;

interface Place {
  /** The namespace for objects that specify none. */
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/**
 * Whether the object is a Namespace or a CRD. Uninstalling leaves these in place, because deleting
 * one would delete all its objects.
 */
export const isNamespaceOrCrd = ({ kind }: KubernetesObject): boolean =>
  kind === 'Namespace' || kind === 'CustomResourceDefinition';

/** Returns the message if an object is rejected. */
export async function applyObjects(
  cluster: CheckedCluster,
  objects: readonly KubernetesObject[],
  place: Place,
): Promise<string | undefined> {
  const { client } = cluster;
  for (const name of new Set([place.namespace, ...objects.map(namespaceOf)])) {
    if (name === '' || cluster.namespace !== undefined) continue;
    await client
      .resource(namespaces)
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
      .catch(ignoring(isAlreadyExists));
  }
  for (const object of [
    ...objects.filter(isNamespaceOrCrd),
    ...objects.filter((candidate) => !isNamespaceOrCrd(candidate)),
  ]) {
    const refusal = await apply(client, object, place);
    if (refusal === undefined) continue;
    const fields = isAboutImmutableFields(refusal)
      ? await changedImmutableFields(client, [object], place.namespace)
      : [];
    return [...fields, `${object.kind} ${keyOf(object)}: ${refusal}`].join('\n');
  }
  return undefined;
}

export async function deleteObjects(
  client: Client,
  objects: readonly KubernetesObject[],
  namespace: string,
): Promise<void> {
  for (const object of objects.toReversed()) {
    const path = await pathOf(client, object, namespace);
    if (path) await deleteObjectAt(client, path, { is: 'own-copy', of: 'the check' });
  }
}

/** Undefined if the cluster does not serve its kind. */
export async function pathOf(client: Client, object: KubernetesObject, namespace: string) {
  const kind = await new KindFinder(client).find(object);
  if (!kind) return undefined;
  const scope = kind.namespaced ? ['namespaces', namespaceOf(object) || namespace] : [];
  return [kind.root, ...[...scope, kind.name, nameOf(object)].map(encodeURIComponent)].join('/');
}

async function apply(client: Client, object: KubernetesObject, { namespace, signal }: Place) {
  const find = () => pathOf(client, object, namespace);
  const { last: path } = await poll(find, Boolean, { timeoutMs: CRD_MS_MAX, signal });
  if (!path) return `the cluster does not serve this kind; install its operator with --setup`;
  const request = {
    method: 'PATCH',
    path,
    query: { fieldManager: 'ordinal-check', force: 'true', fieldValidation: 'Strict' },
    contentType: 'application/apply-patch+yaml',
    body: object,
  } as const;
  const attempt = () =>
    client.transport.request(request).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof StatusError) return errorMessage(error);
        throw error;
      },
    );
  const isFinal = (refusal?: string) => !refusal?.includes('failed calling webhook');
  return (await poll(attempt, isFinal, { timeoutMs: WEBHOOK_MS_MAX, signal })).last;
}
