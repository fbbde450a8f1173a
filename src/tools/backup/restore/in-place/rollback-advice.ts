// Finds the commands that give workloads the images that they have in a backup.
import { overrideVariantsOf, podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { ReplicaSet } from '../../../../core/api/generated/types.ts';
import {
  helmReleaseOf,
  helmRollbackText,
  releaseNamespaceOf,
  releaseRecordSelector,
} from '../../../../core/api/meta/helm-release.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import {
  titleOf,
  controllerOf,
  isControlledBy,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import {
  configMaps,
  controllerRevisions,
  replicaSets,
  secrets,
} from '../../../../core/api/resources.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client, ListSelection } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { manifestWordsOf, revisionOfRecord } from '../../objects/helm-release.ts';
import { setWithRevisionTemplate } from '../../objects/set-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';

export interface UpgradedWorkload {
  readonly present: KubernetesObject;
  /** Absent if the workload was added after the backup. */
  readonly stored?: KubernetesObject;
  /** The set has the backup's images, and `present` has the template that some members keep. */
  readonly isHeldBack?: true;
}

/** Sorted, and with those of init containers. */
export function imagesOf(workload: KubernetesObject): string[] {
  const images = (isSet(workload) ? overrideVariantsOf(workload) : [workload]).flatMap(
    (variant) => {
      const { initContainers = [], containers = [] } = podTemplateOf(variant)?.spec ?? {};
      return [...initContainers, ...containers].flatMap(({ image }) => image ?? []);
    },
  );
  return [...new Set(images)].toSorted();
}

/** One step for each Helm release, and for each other workload. */
export async function rollbackAdvice(
  client: Client,
  upgraded: readonly UpgradedWorkload[],
  backup: ReadBackup,
): Promise<string> {
  const releaseOf = ({ present }: UpgradedWorkload) =>
    controllerOf(present) ? undefined : helmReleaseOf(present);
  const steps = new Set<string>();
  for (const { present } of upgraded.filter(({ isHeldBack }) => isHeldBack))
    steps.add(
      `let the rollback of ${titleOf(present)} reach the members that have no pod or are below its partition`,
    );
  const edited = upgraded.filter(({ isHeldBack }) => !isHeldBack);
  for (const release of new Set(edited.map(releaseOf))) {
    const workloads = edited.filter((workload) => releaseOf(workload) === release);
    if (release) steps.add(await helmRollback(client, { release, workloads, backup }));
    else for (const workload of workloads) steps.add(await workloadRollback(client, workload));
  }
  return [...steps].join('; ');
}

async function listVisible<T extends KubernetesObject>(
  client: Client,
  kind: ResourceDefinition<T>,
  selection: ListSelection,
): Promise<readonly T[]> {
  return (
    (await listAll(client.resource(kind), selection).catch(ignoring(isForbidden)))?.items ?? []
  );
}

interface UpgradedRelease {
  readonly release: string;
  readonly workloads: readonly UpgradedWorkload[];
  readonly backup: ReadBackup;
}

/** The present records decide, because Helm may have pruned or reused the backup's revision. */
async function helmRollback(client: Client, { release, workloads, backup }: UpgradedRelease) {
  const { present } =
    workloads.find(({ present: { kind } }) => kind === 'OrdinalSet') ?? workloads[0]!;
  const namespace = releaseNamespaceOf(present) ?? namespaceOf(present);
  const selection = { namespace, labelSelector: releaseRecordSelector(release) };
  const records = [
    ...(await listVisible(client, secrets, selection)),
    ...(await listVisible(client, configMaps, selection)),
  ];
  // A revision that has a set with its other kind would delete that set.
  const wanted = workloads.flatMap((workload) =>
    workload.stored ? [workload.present.kind, ...imagesOf(workload.stored)] : [],
  );
  const fitting = records
    .filter((record) => {
      const words = manifestWordsOf(record);
      return wanted.every((word) => words.has(word));
    })
    .toSorted((first, second) => revisionOfRecord(first) - revisionOfRecord(second));
  const wasDeployed = ({ metadata: { uid } }: KubernetesObject) =>
    backup.objects.some(
      ({ metadata }) => metadata.uid === uid && metadata.labels?.['status'] === 'deployed',
    );
  const isEarlier = ({ metadata }: KubernetesObject) =>
    Date.parse(metadata.creationTimestamp ?? '') <= Date.parse(backup.info.created);
  const record = fitting.find(wasDeployed) ?? fitting.findLast(isEarlier);
  if (record)
    return `run ${quotedCommand('helm', 'rollback', release, `${revisionOfRecord(record)}`, '-n', namespace)}`;
  return `find the backup's revision with ${quotedCommand('helm', 'history', release, '-n', namespace)}, and run ${helmRollbackText(present, release)}`;
}

async function workloadRollback(client: Client, { present, stored = present }: UpgradedWorkload) {
  const owner = controllerOf(present);
  if (owner) return `give ${owner.kind} ${owner.name} its earlier version`;
  const fitting = (await revisionsOf(client, present))
    .filter(({ workload }) => jsonEqual(imagesOf(workload), imagesOf(stored)))
    .toSorted((first, second) => first.number - second.number);
  const isExact = ({ workload }: Revision) =>
    jsonEqual(podTemplateOf(workload)?.spec, podTemplateOf(stored)?.spec);
  const revision = fitting.findLast(isExact) ?? fitting.at(-1);
  if (!revision) return `apply the earlier manifest of ${titleOf(present)}`;
  const word = `${present.kind.toLowerCase()}/${nameOf(present)}`;
  const args = ['rollout', 'undo', word, `--to-revision=${revision.number}`];
  return `run ${quotedCommand(isSet(present) ? 'ordinal' : 'kubectl', ...args, '-n', namespaceOf(present))}`;
}

interface Revision {
  readonly number: number;
  /** An object with the pod template of that revision. */
  readonly workload: KubernetesObject;
}

async function revisionsOf(client: Client, present: KubernetesObject): Promise<Revision[]> {
  const selection = { namespace: namespaceOf(present) };
  const isOwn = (object: KubernetesObject) => isControlledBy(object, present);
  if (isSet(present))
    return (await listVisible(client, controllerRevisions, selection))
      .filter(isOwn)
      .map((revision) => ({
        number: revision.revision,
        workload: setWithRevisionTemplate(present, revision),
      }));
  if (present.kind !== 'Deployment') return [];
  const numberOf = ({ metadata }: ReplicaSet) =>
    Number(metadata.annotations?.['deployment.kubernetes.io/revision']);
  return (await listVisible(client, replicaSets, selection))
    .filter((replicaSet) => isOwn(replicaSet) && numberOf(replicaSet) > 0)
    .map((replicaSet) => ({ number: numberOf(replicaSet), workload: replicaSet }));
}
