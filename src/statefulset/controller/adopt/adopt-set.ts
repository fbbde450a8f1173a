// Converts a StatefulSet into an OrdinalSet, or back, while its pods keep running (OS-501 …
// OS-503). The new set is created before the old one is deleted, so the pods are never without a
// set.
import type { DeleteOptions } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { keptByHelm } from '../../../core/api/meta/helm-release.ts';
import {
  controllerOf,
  isTerminating,
  nameOf,
  namespacedName,
  uidOf,
  namespaceOf,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import {
  type AnySet,
  isDividedSet,
  isStoppedOrStarting,
  ordinalSets,
} from '../../../core/api/ordinal/any-set.ts';
import { ordinalSetFieldsInUse } from '../../../core/api/ordinal/ordinalset-fields.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { Client } from '../../../core/client/client.ts';
import { poll } from '../../../core/client/poll.ts';
import { unknownFieldsIn } from '../../../core/client/unknown-fields.ts';
import { withAcceptedSpec } from '../../../core/workload/accepted-set.ts';
import { claimsOwnedBy, transferClaimOwnership } from '../../../core/workload/claim-ownership.ts';
import { ADOPTED_REVISION } from '../plan/revisions.ts';
import { rewriteRevisions } from '../rollout/rewrite-revisions.ts';
import { transferRevision, mayWriteStatus, inProgressRevision } from './adopt-revision.ts';

/** On the new set: the UID of the old set, so that an interrupted conversion can resume. */
const ADOPTS = 'apps.ordinal.dev/adopts';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const POLL_MS = 200;
const GONE_MS_MAX = 60_000;
/**
 * How long to wait for a controller to accept the new set. It is long enough for another controller
 * replica to be elected.
 */
const CONTROLLER_MS_MAX = 20_000;

export interface AdoptOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly namespace: string;
  readonly name: string;
  readonly from: 'StatefulSet' | 'OrdinalSet';
  readonly onWarning?: (warning: string) => void;
}

/** Resolves with the new set when the old one is gone. Throws OrdinalError `ORD_ADOPT`. */
export async function adoptSet(options: AdoptOptions): Promise<AnySet> {
  const { client, from, namespace, name } = options;
  const [old, wanted]: ResourceDefinition<AnySet>[] =
    from === 'StatefulSet' ? [statefulSets, ordinalSets] : [ordinalSets, statefulSets];
  if (!old || !wanted) throw new TypeError('there are two kinds');
  const stored = await client.resource(old).get({ namespace, name });
  const { set, warning: stalled } = await withAcceptedSpec(stored, client);
  refuseOwned(set);
  if (wanted === statefulSets) refuseWhatIsLost(set, stalled !== undefined);
  // Rewrite the revisions first, because the garbage collector will patch them. If the user lacks
  // the permission, the controller rewrites them instead.
  await rewriteRevisions(set, client).catch(ignoring(isForbidden));
  const created = await createAdopter(set, wanted, options);
  // The set may have been changed during that wait, so it is read again.
  if (!created) return await adoptSet(options);
  const adopter = await keepOwners(set, created, { resource: wanted, client });
  await requireController(adopter, wanted, options);
  const revision = inProgressRevision(set);
  if (revision !== undefined && wanted === statefulSets) await requireStatus(adopter, options);
  const claims = await claimsOwnedBy(set, client);
  const deletion: Partial<DeleteOptions> = {
    propagationPolicy: 'Orphan',
    preconditions: { uid: uidOf(set) },
  };
  await client.resource(old).delete({ namespace, name }, deletion);
  await untilGone(set, old, options);
  const carried = revision && (await transferRevision(adopter, revision, options));
  for (const warning of [stalled, carried, await transferClaimOwnership(claims, adopter, client)]) {
    if (warning) options.onWarning?.(warning);
  }
  return adopter;
}

/** OS-506: takes the conversion back if the StatefulSet could not get the current revision. */
async function requireStatus(adopter: AnySet, { client, namespace, name }: AdoptOptions) {
  if (await mayWriteStatus(adopter, client)) return;
  const deletion = { propagationPolicy: 'Orphan', preconditions: { uid: uidOf(adopter) } };
  await client.resource(statefulSets).delete({ namespace, name }, deletion);
  const message = `OrdinalSet ${name} was not changed, because it is in a rollout, and you may not update statefulsets/status to carry its current revision over`;
  throw new OrdinalError('ORD_ADOPT', message, { action: 'finish or undo the rollout first' });
}

/** OS-505: refuses a set that an operator controls, because the operator would recreate it. */
function refuseOwned(set: AnySet): void {
  const owner = controllerOf(set);
  if (!owner) return;
  const message = `${set.kind} ${nameOf(set)} is controlled by ${owner.kind} ${owner.name}`;
  throw new OrdinalError('ORD_ADOPT', message, {
    action: 'only its operator can change its kind; nothing was changed',
  });
}

/**
 * OS-505: waits until a controller has accepted the new set. If none does, it deletes the new set
 * and throws, so that the old set stays in charge.
 */
async function requireController(
  adopter: AnySet,
  resource: ResourceDefinition<AnySet>,
  { client, clock, namespace, name, from }: AdoptOptions,
): Promise<void> {
  const api = client.resource(resource);
  const isObserved = ({ status }: AnySet) => (status?.observedGeneration ?? 0) > 0;
  const polling = { clock, timeoutMs: CONTROLLER_MS_MAX, intervalMs: POLL_MS };
  const { last: seen } = await poll(() => api.get({ namespace, name }), isObserved, polling);
  const progressing = findCondition(seen.status?.conditions, 'Progressing');
  if (isObserved(seen) && progressing?.reason !== 'InvalidSpec') return;
  const preconditions = { uid: uidOf(adopter) };
  await api.delete({ namespace, name }, { propagationPolicy: 'Orphan', preconditions });
  const reason = isObserved(seen)
    ? `it would not be a valid ${resource.kind}: ${progressing?.message}`
    : `no controller for ${resource.kind}s is running`;
  const action = isObserved(seen) ? 'correct the set' : 'see `ordinal install --help`';
  throw new OrdinalError('ORD_ADOPT', `${from} ${name} was not changed, because ${reason}`, {
    action,
  });
}

async function createAdopter(
  old: AnySet,
  resource: ResourceDefinition<AnySet>,
  options: AdoptOptions,
): Promise<AnySet | undefined> {
  const { metadata, spec } = old;
  const { namespace = '', name = '', uid = '', labels, ownerReferences } = metadata;
  const { [LAST_APPLIED]: applied, ...annotations } = metadata.annotations ?? {};
  const type = { apiVersion: groupVersion(resource), kind: resource.kind };
  const revision = inProgressRevision(old);
  const adopter: AnySet = {
    ...type,
    metadata: {
      namespace,
      name,
      ...(labels ? { labels } : {}),
      ...(ownerReferences ? { ownerReferences } : {}),
      annotations: {
        ...annotations,
        ...keptByHelm(old),
        ...appliedAs(type, applied),
        ...(revision !== undefined && resource === ordinalSets && { [ADOPTED_REVISION]: revision }),
        [ADOPTS]: uid,
      },
    },
    spec,
  };
  const api = options.client.resource(resource);
  try {
    // The server would otherwise drop the fields that the other kind lacks.
    return await api.create(adopter, { fieldValidation: 'Strict' });
  } catch (error) {
    const unknown = unknownFieldsIn(error);
    if (unknown.length > 0) {
      const message = `${old.kind} ${name} was not changed, because it has fields that the cluster's ${resource.kind}s lack: ${unknown.join(', ')}`;
      const action =
        resource === ordinalSets
          ? 'upgrade Ordinal and its CustomResourceDefinition, or remove those fields'
          : 'remove those fields, which the pods of this cluster do not have either';
      throw new OrdinalError('ORD_ADOPT', message, { action, cause: error });
    }
    if (!isAlreadyExists(error)) throw error;
    const there = await api.get({ namespace, name });
    if (isTerminating(there)) {
      // An earlier attempt that was taken back has deleted it. Nothing is created in this one.
      await untilGone(there, resource, options);
      return undefined;
    }
    if (there.metadata.annotations?.[ADOPTS] === uid) return there;
    throw new OrdinalError('ORD_ADOPT', `there is another ${resource.kind} called ${name}`, {
      action: 'delete one of the two with --cascade=orphan; the other one adopts its pods',
    });
  }
}

/**
 * Copies the old set's field managers to the new set, because their next server-side apply would
 * otherwise conflict. This is a separate write, because `managedFields` is not stored verbatim on
 * creation.
 */
async function keepOwners(
  { metadata }: AnySet,
  adopter: AnySet,
  { resource, client }: { resource: ResourceDefinition<AnySet>; client: Client },
): Promise<AnySet> {
  const apiVersion = groupVersion(resource);
  const managedFields = (metadata.managedFields ?? [])
    .filter(({ subresource }) => subresource !== 'status')
    .map((entry) => ({ ...entry, apiVersion }));
  if (managedFields.length === 0) return adopter;
  const name = namespacedName(adopter);
  const body = { metadata: { uid: uidOf(adopter), managedFields } };
  return await client.resource(resource).patch(name, { type: 'merge', body });
}

/**
 * Converts the last-applied annotation, so that `kubectl apply` works as before: a field that is
 * removed from the manifest is removed from the set.
 */
function appliedAs(type: object, applied = ''): Record<string, string> {
  try {
    const manifest = JSON.parse(applied) as object;
    return { [LAST_APPLIED]: `${JSON.stringify({ ...manifest, ...type })}\n` };
  } catch {
    return {};
  }
}

/** OS-503: refuses to convert a set that uses fields which a StatefulSet lacks. */
function refuseWhatIsLost(set: AnySet, isStalled: boolean): void {
  if (isStoppedOrStarting(set)) {
    throw new OrdinalError(
      'ORD_ADOPT',
      `${nameOf(set)} is stopped, which a StatefulSet cannot be`,
      {
        action: 'remove spec.stopped, and wait until its members have started',
      },
    );
  }
  // Even after `spec.clusters` was removed, members may still be running in other clusters.
  const divided = isDividedSet(set) ? ['spec.clusters'] : [];
  const fields = [...new Set([...ordinalSetFieldsInUse(set.spec), ...divided])];
  if (fields.length === 0) return;
  throw new OrdinalError(
    'ORD_ADOPT',
    `a StatefulSet does not support all fields that ${nameOf(set)} uses`,
    {
      action: `${isStalled ? 'its last edit is stalled, so correct that as `ordinal why` says, and ' : ''}remove ${fields.join(', ')} first`,
    },
  );
}

async function untilGone(
  set: AnySet,
  resource: ResourceDefinition<AnySet>,
  { client, clock, namespace, name }: AdoptOptions,
): Promise<void> {
  const api = client.resource(resource);
  const { timedOut } = await poll(
    () => api.get({ namespace, name }).catch(ignoring(isNotFound)),
    (seen) => !seen || uidOf(seen) !== uidOf(set),
    { clock, timeoutMs: GONE_MS_MAX, intervalMs: POLL_MS },
  );
  if (timedOut) throw stillDeletedError(resource, set);
}

function stillDeletedError(resource: ResourceDefinition<AnySet>, set: AnySet): OrdinalError {
  const object = [resource.singular, nameOf(set), '-n', namespaceOf(set)];
  return new OrdinalError('ORD_ADOPT', `${resource.kind} ${nameOf(set)} is still being deleted`, {
    action: `see its finalizers with ${quotedCommand('kubectl', 'get', ...object, '-o', 'yaml')}`,
  });
}
