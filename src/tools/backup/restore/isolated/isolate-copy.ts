// Cuts the namespace of `restore --isolated` off from the cluster before anything is restored into
// it, with the NetworkPolicies and the test of `backup verify`.
import { podTemplateOf, podSpecsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { LabelSelector } from '../../../../core/api/generated/types.ts';
import { groupKindOf, apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, namespacedName, nameOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { networkPolicies } from '../../../../core/api/other-resources.ts';
import { namespaces } from '../../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { commandLine, commandOf, type Command } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { withoutPlacement } from '../../../../core/volume-copy/plan/placement.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import { isCustom } from '../../../catalog/plan/judge-recovery.ts';
import { listWorkloads } from '../../objects/claim-workloads.ts';
import {
  ISOLATION_LABEL,
  isRehearsalPolicy,
  REHEARSAL_POLICY,
} from '../../objects/plan/isolation-policy.ts';
import { workloadObjects } from '../../objects/set-objects.ts';
import { sharedVolumesOf, volumeText } from '../../objects/shared-volumes.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { selectionOf, type RestoreDecision } from '../plan/decide-restore.ts';
import { applyCopyQuota } from './copy-quota.ts';
import { objectsToRestore } from './isolated-objects.ts';
import { isolate, isolateAndCheck, labelFetchingHelpers } from './isolation.ts';
import { withStartGate } from './start-gate.ts';
import { createLease } from './storage-access.ts';
import { MESH_KEYS, meshOptInPatch } from './without-mesh.ts';

export interface IsolatedCopy {
  readonly backup: ReadBackup;
  readonly wanted: readonly ObjectToRestore[];
  readonly namespace: string;
  readonly mayReachOriginal?: boolean | undefined;
}

export interface CopyIsolation {
  readonly namespace: string;
  /** Clauses that say in which ways the copy may still reach the original. */
  readonly notIsolated: readonly string[];
  /** The command that deletes the NetworkPolicies, the quota and the start gate's ConfigMap. */
  readonly lift: string;
  /** After `lift`, these commands return the workloads that had asked for a service mesh to it. */
  readonly rejoinMesh?: readonly string[];
  /** Clauses that say what reaches the original after `lift`, once the CronJobs are resumed too. */
  readonly reachIfLifted: readonly string[];
  /** The commands that delete the copy and its namespace, in their order. */
  readonly cleanUp?: readonly string[];
}

const OWN_POLICIES = `${ISOLATION_LABEL}=${REHEARSAL_POLICY}`;

function cannotIsolate(reason: string, action: string): OrdinalError {
  const message = `the copy cannot be isolated from the original: ${reason}`;
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}
const NO_QUOTA =
  'you may not create a ResourceQuota, so an operator can add LoadBalancers, Ingresses and CronJobs';
const OVERRIDE =
  'rehearse in another cluster, or add --may-reach-original if the application never connects to the original';

/**
 * Changes nothing. Throws OrdinalError `ORD_RESTORE_REACH` if the isolation would cut off another
 * application, or is known to have a leak that the user has not accepted.
 */
export async function planIsolation(client: Client, copy: IsolatedCopy) {
  const { namespace, wanted } = copy;
  const { items } = await client.resource(networkPolicies).list({ namespace });
  const own = items.filter(
    ({ metadata }) => metadata.labels?.[ISOLATION_LABEL] === REHEARSAL_POLICY,
  );
  const pods = (await listPods(client, namespace)).filter((pod) => !isTemporaryObject(pod));
  const [present] = [...(await listWorkloads(client, namespace)), ...pods];
  if (present && !own.some(isRehearsalPolicy)) {
    const reason = `that would also cut off ${titleOf(present)}`;
    throw cannotIsolate(reason, 'name an unused namespace with --new-namespace');
  }
  const allowing = items.filter(
    (policy) =>
      !own.includes(policy) && (policy.spec?.egress?.length || policy.spec?.ingress?.length),
  );
  const onHost = objectsOf(wanted).filter((object) =>
    podSpecsOf(object).some((it) => it.hostNetwork),
  );
  const leaks = [
    ...allowing.map((policy) => `the existing ${titleOf(policy)} allows more connections`),
    ...onHost.map((object) => `the pods of ${titleOf(object)} use the host's network`),
    ...objectsOf(wanted).flatMap((object) =>
      podSpecsOf(object)
        .flatMap(sharedVolumesOf)
        .map((volume) => `${titleOf(object)} can write to the original's ${volumeText(volume)}`),
    ),
  ];
  if (leaks.length > 0 && !copy.mayReachOriginal)
    throw cannotIsolate(abbreviatedList(leaks, '; '), OVERRIDE);
  return { leaks, isRunning: !!present };
}

/** Includes the sets that an operator is going to create. */
const objectsOf = (wanted: readonly ObjectToRestore[]) =>
  wanted.flatMap(({ object, skipped }) => (!skipped || skipped.by === 'operator' ? object : []));

/** Isolates the namespace, and calls `restore` with the backup to read from. */
export async function withIsolation<T>(
  cluster: OpenCluster,
  { copy, work }: { readonly copy: IsolatedCopy; readonly work: OperationContext },
  restore: (backup: ReadBackup) => Promise<T>,
): Promise<T & { readonly isolation: CopyIsolation }> {
  const { client } = cluster;
  const { namespace, wanted, mayReachOriginal } = copy;
  const { leaks, isRunning } = await planIsolation(client, copy);
  await client
    .resource(namespaces)
    .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    .catch(ignoring((error) => isAlreadyExists(error) || isNotFoundOrForbidden(error)));
  // The Job owns the test pods, and the policy for the pods that run restic.
  const job = await createLease(client, namespace, work);
  try {
    const { backup, fetchers } = labelFetchingHelpers(copy.backup, job.owner);
    const [podTemplate] = objectsOf(wanted).flatMap((object) => podTemplateOf(object) ?? []);
    const isolation = {
      scratch: { name: namespace, owner: job.owner },
      policy: REHEARSAL_POLICY,
      member: withoutPlacement({ name: 'the copy', template: podTemplate ?? {} }),
      apiUsers: apiUsersOf(wanted),
      fetchers,
    };
    const isTested = !!podTemplate && !isRunning && !mayReachOriginal;
    if (isTested) {
      // The test needs open connections first, so it cannot use the policies of an earlier run.
      await deletePolicies(client, namespace);
      const doubt = (await isolateAndCheck(cluster, isolation, work))?.message;
      if (doubt) {
        await deletePolicies(client, namespace).catch((error) => work.warn(errorMessage(error)));
        throw cannotIsolate(`${doubt}; nothing was restored into namespace ${namespace}`, OVERRIDE);
      }
    } else await isolate(client, isolation);
    const { caveat, hasGate } = await withRehearsalGate(client, namespace, wanted);
    if (caveat) leaks.push(caveat);
    const hasQuota = await applyQuota(client, copy);
    const notIsolated = [
      ...leaks,
      ...(hasQuota ? [] : [NO_QUOTA]),
      ...(podTemplate && !isTested
        ? ['this run has not tested whether the cluster enforces NetworkPolicies']
        : []),
      ...(isolation.apiUsers.length > 0 ? ['pods with RoleBindings reach the API server'] : []),
    ];
    const lift = commandLine(liftCommand(namespace, { hasQuota, hasGate }));
    const reachIfLifted = wanted.flatMap(({ object, reach = [] }) =>
      reach.map((text) => `${titleOf(object)} ${text}`),
    );
    const cleanUp = cleanUpCommands(copy).map(commandLine);
    const rejoinMesh = rejoinMeshCommands(copy).map(commandLine);
    const report = { namespace, notIsolated, lift, rejoinMesh, reachIfLifted, cleanUp };
    return { ...(await restore(backup)), isolation: report };
  } finally {
    await job.remove();
  }
}

export const withRehearsalGate = (
  client: Client,
  namespace: string,
  wanted: readonly ObjectToRestore[],
) => withStartGate(client, { namespace, name: REHEARSAL_POLICY }, wanted);

/** The objects that the restore creates. Those of an isolated copy get its start gate. */
export async function objectsToCreate(
  client: Client,
  backup: ReadBackup,
  decision: RestoreDecision,
) {
  const all = objectsToRestore(backup, selectionOf(decision));
  const { namespace } = decision.to;
  if (!decision.isolated || namespace === undefined) return all;
  return (await withRehearsalGate(client, namespace, all)).wanted;
}

function apiUsersOf(wanted: readonly ObjectToRestore[]): LabelSelector[] {
  const objects = objectsOf(wanted);
  return objects.flatMap((object) => {
    const template = podTemplateOf(object);
    const workload = { ...object, spec: { template } };
    const needs = template ? workloadObjects(objects, workload) : [];
    const isBound = needs.some(({ kind }) => kind === 'RoleBinding');
    // The policy also has to select the pods of a copy that does not opt out of a mesh.
    const labels = Object.entries(template?.metadata?.labels ?? {}).filter(
      ([key]) => !MESH_KEYS.includes(key),
    );
    return isBound ? { matchLabels: Object.fromEntries(labels) } : [];
  });
}

async function deletePolicies(client: Client, namespace: string): Promise<void> {
  const api = client.resource(networkPolicies);
  for (const policy of (await api.list({ namespace, labelSelector: OWN_POLICIES })).items)
    await api.delete(namespacedName(policy)).catch(ignoring(isNotFound));
}

async function applyQuota(client: Client, { namespace, wanted }: IsolatedCopy): Promise<boolean> {
  const all = [...objectsOf(wanted), ...(await listWorkloads(client, namespace))];
  const cronJobs = new Set(
    all.filter((object) => groupKindOf(object) === 'batch/CronJob').map(nameOf),
  );
  const labels = { [ISOLATION_LABEL]: REHEARSAL_POLICY };
  return await applyCopyQuota(client, { namespace, name: REHEARSAL_POLICY, labels }, cronJobs.size);
}

/** The command that ends the isolation of a copy. */
function liftCommand(
  namespace: string,
  { hasQuota, hasGate }: { hasQuota: boolean; hasGate: boolean },
): Command {
  const kinds = `networkpolicy${hasQuota ? ',resourcequota' : ''}${hasGate ? ',configmap' : ''}`;
  return commandOf('kubectl', 'delete', kinds, '-n', namespace, '-l', OWN_POLICIES);
}

/** The template of a Job cannot be changed. */
function rejoinMeshCommands({ namespace, wanted }: IsolatedCopy): Command[] {
  return wanted.flatMap(({ object, original = object, skipped }) => {
    const patch = skipped || object.kind === 'Job' ? undefined : meshOptInPatch(original);
    if (!patch) return [];
    const name = `${object.kind.toLowerCase()}/${nameOf(object)}`;
    const change = ['--type', 'merge', '-p', JSON.stringify(patch)];
    return commandOf('kubectl', 'patch', name, '-n', namespace, ...change);
  });
}

/**
 * Before Kubernetes 1.33, the deletion of a namespace may remove its NetworkPolicies while its pods
 * still run. Owners come before what they would create again.
 */
function cleanUpCommands({ namespace, wanted }: IsolatedCopy): Command[] {
  const objects = objectsOf(wanted);
  const custom = [
    ...objects.filter((object) => isCustom(object) && !isSet(object)),
    ...objects.filter(({ kind }) => kind === 'OrdinalSet'),
  ];
  const kinds = [
    ...new Set(custom.map((object) => `${object.kind.toLowerCase()}.${apiGroupOf(object)}`)),
    'cronjobs,jobs,deployments,replicasets,statefulsets,daemonsets',
  ];
  return [
    commandOf('kubectl', 'delete', kinds.join(), '--all', '-n', namespace),
    commandOf('kubectl', 'delete', 'pods', '--all', '-n', namespace),
    commandOf('kubectl', 'delete', 'namespace', namespace),
  ];
}
