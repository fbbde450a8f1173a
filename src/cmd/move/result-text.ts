// What `ordinal move` prints at its end: where the members run, and what is left behind.
import { isClaim } from '../../core/api/meta/group-kind.ts';
import { helmReleaseOf, releaseNamespaceOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isSet } from '../../core/api/ordinal/any-set.ts';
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
import type { GroupResult } from '../../tools/move/group/group-result.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import { claimsOfPodsOf } from '../../tools/move/plan/group/workloads.ts';
import {
  isOfSameRelease,
  releaseMoveCommand,
  workloadWordOf,
} from '../../tools/move/plan/release-parts.ts';
import type { SideView } from '../../tools/move/plan/view.ts';

/** The options that select the cluster which the members have left, and the one where they run. */
export type ClusterAccess = Readonly<Record<'from' | 'to', ClusterOptions>>;

export interface MoveResult {
  readonly arrived: readonly KubernetesObject[];
  /** The empty sets in the cluster that the members have left. */
  readonly left: readonly SideView[];
  /** The other workloads that their Helm release has there. */
  readonly beside: readonly KubernetesObject[];
  readonly group?: GroupResult | undefined;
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
  const { arrived, left, group, schedules } = result;
  if (arrived.length === 0) return 'there is nothing to move\n';
  return [
    `${arrived.map(wordOf).join(', ')} ${verbOf(arrived)} at ${to.name}\n`,
    left.length > 0 || group?.left.length
      ? removalText(request, result, access.from) + releaseText(request, result, access)
      : '',
    schedules.length > 0
      ? `A backup schedule stays behind in ${from.name} (CronJob ${schedules.join(', ')}), where it can no longer back this data up. Schedule backups in ${to.name}.\n`
      : '',
  ].join('');
}

const wordOf = (object: KubernetesObject) => {
  if (isClaim(object)) return `pvc/${nameOf(object)}`;
  return isSet(object) ? nameOf(object) : workloadWordOf(object);
};

function verbOf(arrived: readonly KubernetesObject[]): string {
  const [one, many] = arrived.every(isClaim) ? ['is', 'are'] : ['runs', 'run'];
  return arrived.length > 1 ? many : one;
}

function removalText(
  { from, name }: MoveRequest,
  { left, group }: MoveResult,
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
    ...[...claims, ...(group?.left ?? [])].map(wordOf),
  ];
  const kind = group ? 'stopped workload' : 'set';
  const [sets, its] = left.length > 1 || group ? [`${kind}s`, 'their'] : [kind, 'its'];
  const data =
    claims.length > 0 || group?.left.some(isClaim) ? `, and ${its} PVCs with the old data` : '';
  return (
    `${from.name} still has the ${sets}${data}. ` +
    `The scheduling gate ${MOVED_GATE} keeps ${its} pods from starting. To remove the ${sets}, run:\n` +
    linesOf([commandOf('kubectl', '-n', name.namespace, 'delete', ...objects)], access)
  );
}

/** `helm uninstall` would delete these, although only a move of the release takes them along. */
function unmovedClaimsOf(left: readonly SideView[]) {
  const named = left.flatMap(({ set }) => claimsOfPodsOf(set));
  return (left[0]?.claims ?? []).filter(
    (claim) =>
      isOfSameRelease(left[0]!.set, claim) &&
      claim.spec?.volumeName &&
      annotationOf(claim, COPY_OF_ANNOTATION) === undefined &&
      !named.includes(nameOf(claim)),
  );
}

function releaseText(
  { from, to, name, isBack, moveOptions = [] }: MoveRequest,
  { left, group, beside }: MoveResult,
  access: ClusterAccess,
): string {
  const shared = group?.sharedStorage ?? [];
  if (shared.length > 0)
    return `The PVC ${shared.join(', ')} has the same storage in ${to.name}. Before you delete it in ${from.name}, or uninstall its release, make sure that its volume there has the reclaim policy Retain.\n`;
  const set = left[0]?.set ?? group?.left.find(helmReleaseOf);
  const release = set && helmReleaseOf(set);
  if (!set || release === undefined) return '';
  const caution = `After that, an upgrade of the Helm release ${release} there would start a second, empty ${group ? 'application' : 'set'}. `;
  const live = [...beside.filter(({ kind }) => kind !== 'DaemonSet'), ...unmovedClaimsOf(left)];
  if (live.length > 0) {
    const isPlain = live.length === 1 && isSet(live[0]!);
    const options = [...moveOptions, ...(isPlain ? [] : ['--at-once'])];
    return (
      `${caution}Do not uninstall the release yet, because it still has ${live.every(isSet) ? 'members' : 'other parts'} in ${from.name} ` +
      `(${live.map((one) => (isClaim(one) ? wordOf(one) : workloadWordOf(one))).join(', ')}). To move them first, run:\n` +
      linesOf([releaseMoveCommand(set, options)], isBack ? access.to : access.from)
    );
  }
  // Only the move of the release has brought Helm's history, and the PVCs that no pod uses.
  if (name.kind === 'Deployment') return '';
  const namespace = releaseNamespaceOf(set) ?? namespaceOf(set);
  const others =
    beside.length > 0
      ? `, with ${beside.map(workloadWordOf).join(', ')}, which still runs there`
      : '';
  return (
    `${caution}To remove the release there${others}, run:\n` +
    linesOf([commandOf('helm', 'uninstall', release, '-n', namespace)], access.from)
  );
}
