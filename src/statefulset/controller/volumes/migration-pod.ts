// The helper pod of a storage class migration (OS-404, OS-405). It first runs as a trial beside the
// member, and then copies the volume while the member is down.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../core/api/meta/canonical-json.ts';
import { fnv32 } from '../../../core/api/meta/fnv.ts';
import {
  isTerminating,
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { admitHelper, type HelperAdmissionRequest } from '../../../core/volume-copy/admission.ts';
import { COPY_PREFLIGHT_SCRIPT, copyScript } from '../../../core/volume-copy/copy-scripts.ts';
import { dropMemberLabels } from '../../../core/volume-copy/member-labels.ts';
import { isReadWriteOncePod } from '../../../core/volume-copy/plan/helper-pod.ts';
import { progressOf, type HelperProgress } from '../../../core/volume-copy/plan/pod-progress.ts';
import { emptinessScript } from '../../../core/volume-guard/plan/judge-emptiness.ts';
import { writable, isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import type { ClaimMigration } from '../plan/snapshot.ts';
import { migrationClaimName } from '../plan/volumes/migration.ts';

/**
 * The annotation on the new PVC that holds the member's `uid:gid`, which can no longer be looked up
 * once the member is down.
 */
export const RUNS_AS_ANNOTATION = 'apps.ordinal.dev/runs-as';
/**
 * The reason why the new PVC may be deleted: it holds only the migration's own copy. This applies
 * from when its volume was verified to be empty until the hand-over.
 */
export const OWN_COPY_REASON = { is: 'own-copy', of: 'the migration' } as const;
/**
 * The annotation on the helper pod that holds a hash of its inputs. The pod's fields cannot be
 * compared instead, because admission may change them.
 */
const BUILT_FROM = 'apps.ordinal.dev/built-from';

/** The pod that checks whether the new volume is empty or, after that check, copies the data. */
export function copyPodOf(
  migration: ClaimMigration,
  next?: PersistentVolumeClaim,
): HelperAdmissionRequest {
  const [step, script] =
    next && !isUnexamined(next)
      ? ['copy', copyScript(writable('/new', OWN_COPY_REASON))]
      : ['look', emptinessScript(migration.claim, '/new')];
  const { claim, member, otherClaims, image } = migration;
  const name = migrationClaimName(nameOf(claim));
  const ids = /^(\d{1,10}):(\d{1,10})?$/.exec(
    next?.metadata.annotations?.[RUNS_AS_ANNOTATION] ?? '',
  );
  const user = ids ? { uid: Number(ids[1]), gid: ids[2] ? Number(ids[2]) : undefined } : undefined;
  return {
    namespace: namespaceOf(claim),
    name,
    member,
    placement: 'as-member',
    container: { name: step, image, command: ['sh', '-c', script] },
    volumes: [
      { name: 'old', claim: nameOf(claim), path: '/old', readOnly: true },
      { name: 'new', claim: name, path: '/new' },
      ...otherClaims.map((other, index) => ({ name: `other-${index}`, claim: other })),
    ],
    findUser: () => Promise.resolve(user),
  };
}

/**
 * The pod that shows, while the member still runs, that the image works and can read every file.
 */
export function readCheckPodOf(
  migration: ClaimMigration,
  old: PersistentVolumeClaim,
): HelperAdmissionRequest {
  const copier = copyPodOf(migration);
  return {
    ...copier,
    placement: 'beside-member',
    container: {
      name: 'check',
      image: migration.image,
      command: ['sh', '-c', COPY_PREFLIGHT_SCRIPT],
    },
    volumes: isReadWriteOncePod(old) ? [] : copier.volumes.slice(0, 1),
  };
}

/** The pod that checks a new PVC which was bound while the member still runs. */
export function emptinessCheckPodOf(migration: ClaimMigration): HelperAdmissionRequest {
  const look = copyPodOf(migration);
  return { ...look, placement: 'near-member', volumes: look.volumes.slice(1, 2) };
}

/** Creates the pod, or replaces one that is outdated or lost, and returns how far it has come. */
export async function runHelper(
  client: Client,
  request: HelperAdmissionRequest,
  next: PersistentVolumeClaim,
): Promise<HelperProgress> {
  const { namespace, name, container, member } = request;
  const api = client.resource(pods);
  const builtFrom = fnv32(canonicalJson([container.image, member.template])).toString(16);
  const pod = await api.get({ namespace, name }).catch(ignoring(isNotFound));
  if (!pod) {
    const { metadata, spec } = await admitHelper(client, request);
    const owner = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, uid: uidOf(next) };
    const annotations = { ...metadata?.annotations, [BUILT_FROM]: builtFrom };
    await api.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, namespace, name, annotations, ownerReferences: [owner] },
      spec: { containers: [], ...spec, restartPolicy: 'OnFailure' },
    });
    return { state: 'starting' };
  }
  if (!isHelper(pod)) return { state: 'failed', reason: `another pod has the name ${name}` };
  if (isTerminating(pod)) return { state: 'starting' };
  const isOfThisStep =
    pod.metadata.ownerReferences?.some(({ uid }) => uid === uidOf(next)) &&
    pod.spec?.containers.some((other) => other.name === container.name);
  const progress = isOfThisStep
    ? progressOf(pod, container.name)
    : ({ state: 'starting' } as const);
  const isAtWork = progress.state === 'running' || progress.state === 'succeeded';
  const isOutdated = !isAtWork && pod.metadata.annotations?.[BUILT_FROM] !== builtFrom;
  if (!isOfThisStep || isOutdated || pod.status?.phase === 'Failed') await remove(client, pod);
  else if (pod.spec?.nodeName) await dropMemberLabels(client, pod, request);
  return progress;
}

export async function removeHelper(client: Client, { claim }: ClaimMigration): Promise<void> {
  const name = { namespace: namespaceOf(claim), name: migrationClaimName(nameOf(claim)) };
  const pod = await client.resource(pods).get(name).catch(ignoring(isNotFound));
  if (pod && isHelper(pod) && !isTerminating(pod)) await remove(client, pod);
}

const isHelper = ({ metadata: { name, ownerReferences = [] } }: Pod) =>
  ownerReferences.some((owner) => owner.kind === 'PersistentVolumeClaim' && owner.name === name);

async function remove(client: Client, pod: Pod): Promise<void> {
  const name = namespacedName(pod);
  const options = { preconditions: { uid: uidOf(pod) } };
  await client.resource(pods).delete(name, options).catch(ignoring(isNotFoundOrConflict));
}
