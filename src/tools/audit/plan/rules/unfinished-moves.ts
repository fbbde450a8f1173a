// Reports moves that have left an application stopped, or divided between two clusters.
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { moveOfWorkload } from '../../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  moveRecordOf,
  resumeArgumentsOf,
} from '../../../../core/api/ordinal/move-record.ts';
import { commandOf } from '../../../../core/base/pure/command.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import type { AuditFinding, AuditRule } from '../finding.ts';
import { listOf, WORKLOAD_RESOURCES } from '../inventory.ts';

const isMoving = (object: KubernetesObject) =>
  [MOVE_ANNOTATION, MOVE_OWNER_ANNOTATION].some((key) => annotationOf(object, key) !== undefined);

/** The workloads of one release move together, and get one finding. */
export const unfinishedMovesRule: AuditRule = ({ inventory }) => {
  const moves = new Map<string, KubernetesObject[]>();
  for (const object of listOf(inventory, ...WORKLOAD_RESOURCES, 'cronjobs.batch').filter(isMoving))
    append(moves, `${namespaceOf(object)}/${helmReleaseOf(object) ?? nameOf(object)}`, object);
  return [...moves.values()].map(findingOf);
};

function findingOf(objects: readonly KubernetesObject[]): AuditFinding {
  const [object = objects[0]!] = objects.filter((one) => moveRecordOf(one as AnySet));
  const record = moveRecordOf(object as AnySet);
  const others = objects.filter((other) => other !== object);
  const finding = { rule: 'move-unfinished', severity: 'error', object, others } as const;
  const state =
    'is running or was interrupted, so pods may be stopped, or run in the other cluster';
  const resume =
    typeof record === 'object'
      ? resumeArgumentsOf(object as AnySet, record)
      : moveOfWorkload(object)?.resume;
  if (resume) {
    const how = 'If the command is no longer running, resume it, or reverse it by adding --back:';
    const commands = [commandOf('ordinal', ...resume)];
    return {
      ...finding,
      message: `A move to another cluster ${state}.`,
      steps: [{ how, commands }],
    };
  }
  const how = record
    ? `Its annotation ${MOVE_ANNOTATION} cannot be read. Repair it as docs/guides/move.md describes.`
    : 'If `ordinal move` is no longer running, run it again in the cluster where it began.';
  return { ...finding, message: `A move ${state}.`, steps: [{ how, commands: [] }] };
}
