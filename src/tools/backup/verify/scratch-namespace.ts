// The namespace in which a backup is verified: a temporary one, or one that the user has set aside.
import type {
  Namespace,
  OwnerReference,
  PersistentVolumeClaim,
} from '../../../core/api/generated/types.ts';
import {
  titleOf,
  isTerminating,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFoundOrForbidden,
  isNotFound,
  isConflict,
} from '../../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { SCRATCH_LABEL } from '../../../core/api/ordinal/restore-marks.ts';
import { cronJobs, daemonSets, jobs, networkPolicies } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  configMaps,
  deployments,
  namespaces,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  replicaSets,
  roleBindings,
  roles,
  secrets,
  serviceAccounts,
  services,
  statefulSets,
} from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { nameSuffix, systemRandom } from '../../../core/base/random.ts';
import type { Client } from '../../../core/client/client.ts';
import { pollUntilDefined } from '../../../core/client/poll.ts';
import {
  BACKUP_MANAGER,
  createLeasedJob,
  MANAGED_BY,
} from '../../../core/volume-copy/leased-job.ts';
import { timeoutOf, type OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { deleteNamespace, deleteClaim } from '../../../core/volume-guard/guard.ts';
import { isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import { applyCopyQuota } from '../restore/isolated/copy-quota.ts';

const TRIAL_COPY = { is: 'own-copy', of: 'the verification' } as const;
const TEMPORARY = 'temporary';
/**
 * The name of the Job that locks a namespace for one verification at a time. If the command is
 * killed, the Job ends a minute later.
 */
const LOCK = `${BACKUP_MANAGER}-verify`;
/** A namespace that is older than this and has no lock was left by a killed command. */
const ABANDONED_MS = 60_000;
const CLEANUP_MS_MAX = 180_000;
const NAMESPACE_DELETION_MS_MAX = 30_000;
/**
 * Kinds that are skipped if listing them is forbidden, because such a user cannot have created any.
 * Kubernetes also returns Forbidden for kinds that the cluster lacks.
 */
const OPTIONAL_KINDS: readonly ResourceDefinition[] = [
  ordinalSets,
  deployments,
  replicaSets,
  daemonSets,
  cronJobs,
  jobs,
];
/**
 * The kinds that addons such as Istio recreate in every namespace. Each such object is therefore
 * deleted only once.
 */
const RETURNING_KINDS: readonly ResourceDefinition[] = [configMaps, secrets, networkPolicies];

export interface ScratchRequest {
  readonly name: string;
  /** The namespace of the original. */
  readonly original: string;
  /** The kind of the operator's object. */
  readonly custom: ResourceDefinition | undefined;
  /**
   * Removes a PVC whose volume may contain files that are not from this verification. Returns false
   * if the PVC has to stay.
   */
  readonly dispose: (claim: PersistentVolumeClaim) => Promise<boolean>;
}

export interface ScratchNamespace {
  readonly name: string;
  /** An object with this owner is deleted even if the command is killed. */
  readonly owner: OwnerReference;
  /** When this verification took the namespace, by the cluster's clock. */
  readonly sinceMs: number;
}

export const newScratchName = () => `ordinal-verify-${nameSuffix(systemRandom)}`;

/** Passes an empty namespace to `use`, and empties or deletes it however that ends. */
export async function withScratchNamespace<T>(
  client: Client,
  { request, work }: { readonly request: ScratchRequest; readonly work: OperationContext },
  use: (scratch: ScratchNamespace) => Promise<T>,
): Promise<T> {
  const { name } = request;
  await deleteAbandoned(client, request);
  const { isNew, isTemporary } = await openNamespace(client, request);
  const lock = await takeLock(client, name, work).catch(async (error: unknown) => {
    if (isNew) await removeNamespace(client, name, work);
    throw error;
  });
  const cleanUp = async () => {
    try {
      await emptyNamespace(client, request, work);
    } finally {
      await lock.remove();
    }
    if (isTemporary) await removeNamespace(client, name, work);
  };
  let result: T;
  try {
    if (!isNew) await emptyNamespace(client, request, work);
    result = await use({ name, owner: lock.owner, sinceMs: lock.createdMs });
  } catch (error) {
    await cleanUp().catch((failure: unknown) => work.warn(errorMessage(failure)));
    throw error;
  }
  await cleanUp();
  return result;
}

async function openNamespace(client: Client, { name, original }: ScratchRequest) {
  const api = client.resource(namespaces);
  const read = (namespace: string) =>
    api.get({ name: namespace }).catch(ignoring(isNotFoundOrForbidden));
  const existing = await read(name);
  const mark = existing?.metadata.labels?.[SCRATCH_LABEL] ?? '';
  if (name === original || (existing && !['true', TEMPORARY].includes(mark))) {
    const message = `namespace ${name} is not a scratch namespace, and a verification would empty it`;
    const action = `leave out --new-namespace, or use an unused namespace with the label ${SCRATCH_LABEL}=true`;
    throw new OrdinalError('ORD_VERIFY', message, { action });
  }
  if (existing) return { isNew: false, isTemporary: mark === TEMPORARY };
  const security = Object.entries((await read(original))?.metadata.labels ?? {}).filter(([key]) =>
    key.startsWith('pod-security.kubernetes.io/'),
  );
  const own = { [SCRATCH_LABEL]: TEMPORARY, [MANAGED_BY]: BACKUP_MANAGER };
  const metadata = { name, labels: { ...Object.fromEntries(security), ...own } };
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata }).catch((cause: unknown) => {
    if (!isForbidden(cause)) throw cause;
    const action = `pass --new-namespace with a namespace that you administer and that has the label ${SCRATCH_LABEL}=true`;
    const message = `cannot create a scratch namespace: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_VERIFY', message, { action, cause });
  });
  await applyCopyQuota(client, { namespace: name, name: LOCK });
  return { isNew: true, isTemporary: true };
}

async function takeLock(client: Client, namespace: string, work: OperationContext) {
  // The Job has no pod, but its template has to be valid.
  const template = { spec: { containers: [{ name: 'lock', image: 'none' }] } };
  const request = { namespace, name: LOCK, template, parallelism: 0 };
  return await pollUntilDefined(
    () => createLeasedJob(client, request, work).catch(ignoring(isAlreadyExists)),
    {
      what: `no other verification uses namespace ${namespace}`,
      timeoutMs: timeoutOf(work),
      signal: work.signal,
    },
  );
}

async function deleteAbandoned(client: Client, request: ScratchRequest): Promise<void> {
  const api = client.resource(namespaces);
  const selection = { labelSelector: `${SCRATCH_LABEL}=${TEMPORARY}` };
  const isOld = ({ metadata }: Namespace) =>
    systemClock.now() - Date.parse(metadata.creationTimestamp ?? '') > ABANDONED_MS;
  const list = await api.list(selection).catch(ignoring(isForbidden));
  for (const name of (list?.items ?? []).filter(isOld).map(nameOf)) {
    const lock = client.resource(jobs).get({ namespace: name, name: LOCK });
    const isUnused = await lock.then(() => false, isNotFound);
    if (!isUnused || name === request.name) continue;
    if (
      await disposeOfUnexamined(client, { ...request, name }).catch(ignoring(isNotFoundOrForbidden))
    )
      await deleteNamespace(client, name, TRIAL_COPY).catch(ignoring(isNotFoundOrForbidden));
  }
}

/**
 * Removes the PVCs whose volumes have not been examined. Returns true if all remaining PVCs hold
 * only the copy's data.
 */
async function disposeOfUnexamined(
  client: Client,
  { name, dispose }: ScratchRequest,
): Promise<boolean> {
  const { items } = await client.resource(persistentVolumeClaims).list({ namespace: name });
  return (await Promise.all(items.filter(isUnexamined).map(dispose))).every(Boolean);
}

/** The NetworkPolicies are deleted last, when no pod of the copy runs any more. */
async function emptyNamespace(
  client: Client,
  request: ScratchRequest,
  work: OperationContext,
): Promise<void> {
  const { name: namespace, custom } = request;
  const ours = { namespace, labelSelector: `${MANAGED_BY}=${BACKUP_MANAGER}` };
  const data = [persistentVolumeClaims, services, secrets, configMaps];
  const steps = [
    {
      kinds: [...(custom ? [custom] : []), ...OPTIONAL_KINDS, statefulSets, pods],
      selection: { namespace },
    },
    { kinds: [...data, networkPolicies], selection: { namespace } },
    { kinds: [roleBindings, roles, serviceAccounts], selection: ours },
  ];
  for (const { kinds, selection } of steps) {
    if (kinds[0] === persistentVolumeClaims && !(await disposeOfUnexamined(client, request))) {
      const message = `the scratch namespace ${namespace} has a PVC that cannot be removed safely; the next verification tries again`;
      throw new OrdinalError('ORD_VERIFY_INCONCLUSIVE', message);
    }
    let left: KubernetesObject[] = [];
    let deleted: Set<string> | undefined;
    const look = async () => {
      left = [];
      for (const kind of kinds as ResourceDefinition[]) {
        const isAbsent = OPTIONAL_KINDS.includes(kind) ? isNotFoundOrForbidden : isNotFound;
        const list = await client.resource(kind).list(selection).catch(ignoring(isAbsent));
        const items = (list?.items ?? [])
          .filter((object) => ![LOCK, 'kube-root-ca.crt'].includes(nameOf(object)))
          .filter(
            (object) => !deleted || !RETURNING_KINDS.includes(kind) || deleted.has(uidOf(object)),
          );
        for (const object of items) await remove(client, { kind, object }, work);
        left.push(...items);
      }
      deleted ??= new Set(left.map(uidOf));
      return left.length === 0 || undefined;
    };
    const reason = () => `${left.map(titleOf).join(', ')} must be deleted`;
    const what = `the scratch namespace ${namespace} is empty`;
    await pollUntilDefined(look, { what, reason, timeoutMs: CLEANUP_MS_MAX });
  }
}

async function remove(
  client: Client,
  { kind, object }: { kind: ResourceDefinition; object: KubernetesObject },
  { warn }: OperationContext,
): Promise<void> {
  const { namespace = '', name = '', deletionGracePeriodSeconds = 0 } = object.metadata;
  if (isTerminating(object) && deletionGracePeriodSeconds <= 1) return;
  const { volumeName } = (object as { spec?: { volumeName?: string } }).spec ?? {};
  if (kind.kind === persistentVolumeClaims.kind && volumeName) {
    const volume = await client
      .resource(persistentVolumes)
      .get({ name: volumeName })
      .catch(ignoring(isNotFoundOrForbidden));
    if (volume?.spec?.persistentVolumeReclaimPolicy === 'Retain') {
      warn(
        `PersistentVolume ${volumeName} has the reclaim policy Retain`,
        `delete it and its data`,
      );
    }
  }
  if (kind.kind === persistentVolumeClaims.kind) {
    await deleteClaim(client, object, { reason: TRIAL_COPY }).catch(ignoring(isConflict));
    return;
  }
  // Nothing needs the data of the copy, so its pods get no time to shut down.
  const options = kind.kind === pods.kind ? { gracePeriodSeconds: 1 } : {};
  await client.resource(kind).delete({ namespace, name }, options).catch(ignoring(isNotFound));
}

async function removeNamespace(
  client: Client,
  name: string,
  { warn }: OperationContext,
): Promise<void> {
  const api = client.resource(namespaces);
  const look = async () => {
    await api.get({ name });
  };
  const waiting = { what: `namespace ${name} is deleted`, timeoutMs: NAMESPACE_DELETION_MS_MAX };
  try {
    await deleteNamespace(client, name, TRIAL_COPY);
    // `look` never returns a value, so the wait ends when it throws NotFound.
    await pollUntilDefined(look, waiting);
  } catch (error) {
    if (!isNotFound(error)) warn(`the empty namespace ${name} is left: ${errorMessage(error)}`);
  }
}
