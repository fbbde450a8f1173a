// What `ordinal move` prints at its end: where the members run, and what is left behind.
import { helmReleaseOf, releaseNamespaceOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  COPY_OF_ANNOTATION,
  MOVED_GATE,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../core/api/ordinal/move-record.ts';
import { commandOf, type Command } from '../../core/base/pure/command.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { isUnexamined } from '../../core/volume-guard/plan/reason.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import { releaseMoveCommand, workloadWordOf } from '../../tools/move/plan/release-parts.ts';
import type { SideView } from '../../tools/move/plan/view.ts';
import type { Leftovers } from '../../tools/move/release-leftovers.ts';

/** The options that select the cluster which the members have left, and the one where they run. */
export type ClusterAccess = Readonly<Record<'from' | 'to', ClusterOptions>>;

export interface MoveResult {
  readonly arrived: readonly AnySet[];
  /** The empty sets in the cluster that the members have left. */
  readonly left: readonly SideView[];
  /** The other workloads that their Helm release has there. */
  readonly beside: readonly KubernetesObject[];
  readonly leftovers: Leftovers | undefined;
  /** The CronJobs there that back the sets up. */
  readonly schedules: readonly string[];
}

const linesOf = (commands: readonly Command[], access: ClusterOptions) =>
  commands.map((command) => `  ${commandWriter(access).command(command)}\n`).join('');

export function finishedMoveText(
  request: MoveRequest,
  result: MoveResult,
  access: ClusterAccess,
): string {
  const { from, to } = request;
  const { arrived, left, leftovers, schedules } = result;
  if (arrived.length === 0) return 'there is nothing to move\n';
  return [
    `${arrived.map(nameOf).join(', ')} ${arrived.length > 1 ? 'run' : 'runs'} at ${to.name}\n`,
    leftovers ? leftoversText(request, leftovers, access) : '',
    left.length > 0
      ? removalText(request, left, access.from) + releaseText(request, result, access)
      : '',
    schedules.length > 0
      ? `A backup schedule stays behind in ${from.name} (CronJob ${schedules.join(', ')}), where it can no longer back this data up. Schedule backups in ${to.name}.\n`
      : '',
  ].join('');
}

function leftoversText(
  { from, to }: MoveRequest,
  { workloads, start, stop, drifted }: Leftovers,
  access: ClusterAccess,
): string {
  const caution =
    drifted.length > 0
      ? `Helm would undo what was changed in ${drifted.join(', ')} without it, so first bring the chart's values, or its post-renderer, in line with that. `
      : '';
  return (
    `The other workloads of the release were not moved: ${workloads.join(', ')}. ${caution}` +
    `To start them in ${to.name}, run:\n${linesOf(start, access.to)}` +
    (stop.length > 0 ? `To stop them in ${from.name}, run:\n${linesOf(stop, access.from)}` : '')
  );
}

function removalText(
  { from, name }: MoveRequest,
  left: readonly SideView[],
  access: ClusterOptions,
) {
  const claims = left.flatMap(({ set, claims: all }) => {
    const [original] = annotationOf(set, PLACEHOLDER_FOR_ANNOTATION)?.split(' ') ?? [];
    return all.filter(
      (claim) => annotationOf(claim, COPY_OF_ANNOTATION) === original && !isUnexamined(claim),
    );
  });
  const objects = [
    ...left.map(({ set }) => workloadWordOf(set)),
    ...claims.map((claim) => `pvc/${nameOf(claim)}`),
  ];
  const [sets, its] = left.length > 1 ? ['sets', 'their'] : ['set', 'its'];
  const data = claims.length > 0 ? `, and ${its} PVCs with the old data` : '';
  return (
    `${from.name} still has the ${sets}${data}. ` +
    `The scheduling gate ${MOVED_GATE} keeps ${its} pods from starting. To remove the ${sets}, run:\n` +
    linesOf([commandOf('kubectl', '-n', name.namespace, 'delete', ...objects)], access)
  );
}

function releaseText(
  { from, isBack, moveOptions = [] }: MoveRequest,
  { left, beside }: MoveResult,
  access: ClusterAccess,
): string {
  const { set } = left[0]!;
  const release = helmReleaseOf(set);
  if (release === undefined) return '';
  const caution = `After that, an upgrade of the Helm release ${release} there would start a second, empty set. `;
  const live = beside.filter(isSet);
  if (live.length > 0) {
    const options = [...moveOptions, ...(live.length > 1 ? ['--at-once'] : [])];
    return (
      `${caution}Do not uninstall the release yet, because it still has members in ${from.name} ` +
      `(${live.map(workloadWordOf).join(', ')}). To move them first, run:\n` +
      linesOf([releaseMoveCommand(set, options)], isBack ? access.to : access.from)
    );
  }
  const namespace = releaseNamespaceOf(set) ?? namespaceOf(set);
  const others =
    beside.length > 0
      ? `, with its other workloads (${beside.map(workloadWordOf).join(', ')}) and their PVCs`
      : '';
  return (
    `${caution}To remove the release there${others}, run:\n` +
    linesOf([commandOf('helm', 'uninstall', release, '-n', namespace)], access.from)
  );
}
