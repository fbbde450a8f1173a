// Recognizes a restore that is running or was interrupted, and says how to end it.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import {
  type KubernetesObject,
  namespaceOf,
  nameOf,
  isTerminating,
  controllerOf,
} from '../../../core/api/meta/object.ts';
import { isRestoreBlockerPod } from '../../../core/api/ordinal/restore-blocker.ts';
import { RESTORE_FINALIZER } from '../../../core/api/ordinal/restore-finalizer.ts';
import {
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORING_ANNOTATION,
} from '../../../core/api/ordinal/restore-marks.ts';
import type { Command } from '../../../core/base/pure/command.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import { type Owner, resumeArguments } from '../../owners/plan/suspension.ts';
import { claimsOfBlocker, isBlockerNeeded, RESTORED_BY_ANNOTATION } from './blocker-pod.ts';
import {
  FILLED_FROM_ANNOTATION,
  isValidBackupSource,
  recordOf,
  REPLACED_DATA,
  restoreArguments,
  undoArguments,
  type RestoreRecord,
  UNPACKING_ANNOTATION,
  RESTORE_RECORD,
} from './restore-record.ts';

export interface UnfinishedRestore {
  readonly namespace: string;
  readonly backup: string;
  readonly record: RestoreRecord | undefined;
  /** The stopped members and the blockers. */
  readonly pods: readonly Pod[];
  readonly claimNames: readonly string[];
  /** The restore's PVCs that exist. */
  readonly claims: readonly PersistentVolumeClaim[];
  /**
   * The state of the application's data. `missing` means that no data was replaced, but some PVCs
   * have not been filled yet.
   */
  readonly data: 'untouched' | 'replaced' | 'missing';
  /** The owners that `--suspend` has suspended. */
  readonly suspended: readonly Owner[];
}

export const isStoppedForRestore = ({ metadata }: Pod) =>
  metadata.finalizers?.includes(RESTORE_FINALIZER) === true;

const annotationOf = ({ metadata }: KubernetesObject, key: string) => metadata.annotations?.[key];

interface Objects {
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
}

/**
 * Finds the unfinished restores among the objects, which may come from several namespaces. It does
 * not look up owners in the cluster.
 */
export function findUnfinishedRestores(all: Objects): UnfinishedRestore[] {
  const groups = new Map<string, Pod[]>();
  for (const pod of all.pods.filter(
    (candidate) => isStoppedForRestore(candidate) || isRestoreBlockerPod(candidate),
  )) {
    const key = [namespaceOf(pod), backupOf(pod), recordOf(pod)?.set].join(' ');
    groups.set(key, [...(groups.get(key) ?? []), pod]);
  }
  const found = [...groups.values()].map((pods) => restoreOf(pods, all));
  // Finds incomplete PVCs that no stopped member or blocker protects, because somebody has deleted
  // those pods.
  const unguarded = all.claims.flatMap((claim): UnfinishedRestore[] => {
    const backup = annotationOf(claim, INCOMPLETE_RESTORE_ANNOTATION);
    if (backup === undefined || found.some(({ claims }) => claims.includes(claim))) return [];
    const own = { namespace: namespaceOf(claim), claims: [claim], claimNames: [nameOf(claim)] };
    return [{ ...own, backup, record: undefined, pods: [], data: 'replaced', suspended: [] }];
  });
  return [...found, ...unguarded];
}

/** The backup that a restore has begun to write over the data of these pods and PVCs. */
export const backupBeingWritten = (
  pods: readonly Pod[],
  claims: readonly PersistentVolumeClaim[],
) =>
  [
    ...pods.map((pod) => annotationOf(pod, FILLED_FROM_ANNOTATION)),
    ...claims.map((claim) => annotationOf(claim, INCOMPLETE_RESTORE_ANNOTATION)),
  ].find(Boolean);

/** True if the volumes may have a directory with unpacked files beside their data. */
export function mayHaveUnpackedFiles({ metadata: { annotations = {} } }: Pod): boolean {
  return (
    UNPACKING_ANNOTATION in annotations ||
    (RESTORED_BY_ANNOTATION in annotations && !(RESTORE_RECORD in annotations))
  );
}

const backupOf = (pod: Pod) =>
  annotationOf(pod, RESTORING_ANNOTATION) ??
  annotationOf(pod, FILLED_FROM_ANNOTATION) ??
  'an unknown backup';

function restoreOf(pods: readonly Pod[], all: Objects): UnfinishedRestore {
  const first = pods[0]!;
  const namespace = namespaceOf(first);
  const isNear = (object: KubernetesObject) => namespaceOf(object) === namespace;
  const near = { pods: all.pods.filter(isNear), claims: all.claims.filter(isNear) };
  const listed = (pod: Pod) =>
    claimsOfBlocker(pod).length > 0 ? claimsOfBlocker(pod) : claimNames(pod);
  const names = [...new Set(pods.flatMap(listed))];
  const claims = near.claims.filter((claim) => names.includes(nameOf(claim)));
  const lacksData =
    pods.some((pod) => isRestoreBlockerPod(pod) && isBlockerNeeded(pod, near)) ||
    claims.filter((claim) => !isTerminating(claim) && !isUnexamined(claim)).length < names.length;
  const data = backupBeingWritten(pods, claims) ? 'replaced' : lacksData ? 'missing' : 'untouched';
  return {
    namespace,
    backup: backupOf(first),
    record: recordOf(first),
    pods,
    claimNames: names,
    claims,
    data,
    suspended: [],
  };
}

/** Whether the restore writes, or keeps down, an object with this name. */
export function restoreAffects(restore: UnfinishedRestore, name: string): boolean {
  const { record, pods, suspended, backup } = restore;
  const blocked = (pod: Pod) => /^ordinal-blocker-(.*)-\w+$/.exec(nameOf(pod))?.[1];
  return [
    record ? record.set.split('/').at(-1) : backup.split('.').at(-1),
    ...restore.claimNames,
    ...suspended.map((owner) => owner.name),
    ...pods.flatMap((pod) => [nameOf(pod), controllerOf(pod)?.name, blocked(pod)]),
  ].includes(name);
}

/** Describes the state of an unfinished restore, without a final period. */
export function unfinishedText({
  backup,
  data,
  claimNames: names,
  suspended,
}: UnfinishedRestore): string {
  const claims = `PVC ${abbreviatedList(names)}`;
  const state = {
    untouched: `the data in ${claims} is untouched`,
    replaced: `it has begun to replace the data in ${claims}, which may be incomplete`,
    missing: `it has overwritten nothing, but has not yet filled all of ${claims}`,
  }[data];
  const owners = suspended.map(({ title }) => `; ${title} is still suspended`).join('');
  return `the restore of ${backup} is running or was interrupted: ${state}${owners}`;
}

export interface RecoveryInstruction {
  readonly how: string;
  readonly commands: readonly Command[];
}

const instruction = (how: string, args: readonly string[]): RecoveryInstruction => ({
  how,
  commands: [{ program: 'ordinal', args }],
});

/** Returns the instructions for finishing the restore and for undoing it. */
export function finishOrUndoInstructions(
  restore: UnfinishedRestore,
): [RecoveryInstruction, RecoveryInstruction] {
  const { record, namespace } = restore;
  // A tenant can write the record, so the reader has to know whose data the command hands over.
  const how = record?.original
    ? `To finish an interrupted refresh, run it again, if ${refreshText(record, namespace)}:`
    : 'To finish an interrupted restore, run it again:';
  const forwards = record
    ? instruction(how, restoreArguments(record, namespace))
    : {
        how: 'To finish an interrupted restore, run the same `ordinal restore` command again.',
        commands: [],
      };
  return [forwards, undoInstruction(restore)];
}

function refreshText({ set, original, originalName }: RestoreRecord, namespace: string): string {
  if (originalName !== undefined)
    return `${set} in namespace ${namespace} is meant to get the data of ${originalName} in namespace ${original}`;
  const where = original === namespace ? ' in another cluster' : '';
  return `namespace ${namespace} is meant to get the data of namespace ${original}${where}`;
}

function undoInstruction({
  data,
  record,
  namespace,
  claims,
  pods,
  suspended,
}: UnfinishedRestore): RecoveryInstruction {
  if (data === 'untouched') {
    const args = ['restore', '--abort', ...(record ? [record.set] : []), '-n', namespace];
    return instruction('To call it off, and start the application with its present data:', args);
  }
  if (data === 'missing') {
    const release = (pod: Pod) =>
      isRestoreBlockerPod(pod)
        ? ['delete', 'pod', nameOf(pod)]
        : [
            'patch',
            'pod',
            nameOf(pod),
            '-p',
            JSON.stringify({
              metadata: { '$deleteFromPrimitiveList/finalizers': [RESTORE_FINALIZER] },
            }),
          ];
    const commands = [
      ...pods.map((pod) => [...release(pod), '-n', namespace]),
      ...suspended.toReversed().map(resumeArguments),
    ];
    const how =
      'To let the application start without the missing data, once the Jobs of the restore have expired:';
    return { how, commands: commands.map((args) => ({ program: 'kubectl', args })) };
  }
  const source = replacedDataOf(claims);
  if (record && source)
    return instruction(
      'To return to the data that it has replaced:',
      undoArguments(record, source, namespace),
    );
  const how = record
    ? 'The replaced data was not stored. To use another backup instead, put its name into that command.'
    : 'To return to the replaced data, run that command with the backup that `ordinal backup list SOURCE` shows as "replaced data".';
  return { how, commands: [] };
}

export const replacedDataOf = (claims: readonly PersistentVolumeClaim[]) =>
  claims.map((claim) => annotationOf(claim, REPLACED_DATA)).find(isValidBackupSource);
