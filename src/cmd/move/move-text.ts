// The output texts of `ordinal move`.
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { helmReleaseOf, releaseNamespaceOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import {
  annotationOf,
  COPY_OF_ANNOTATION,
  MOVED_GATE,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../core/api/ordinal/move-record.ts';
import { commandOf } from '../../core/base/pure/command.ts';
import { append } from '../../core/base/pure/lists.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { abbreviatedList } from '../../core/volume-copy/plan/tar-messages.ts';
import { isUnexamined } from '../../core/volume-guard/plan/reason.ts';
import { plainKubectl } from '../../tools/explain/plan/command.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import type { MoveEvent } from '../../tools/move/move.ts';
import type { MemberForecast } from '../../tools/move/plan/forecast.ts';
import type { SideView } from '../../tools/move/plan/view.ts';
import type { Preview } from '../../tools/move/preview.ts';
import { textTable } from '../text-table.ts';

/**
 * The bandwidth that estimates assume. A dry run changes nothing, so it cannot measure the
 * bandwidth between the clusters.
 */
export const ASSUMED_BYTES_PER_SECOND = 50_000_000;

function timeText(seconds: number): string {
  if (seconds < 120) return `${Number(seconds.toFixed(1))} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}

export function eventText(event: MoveEvent): string {
  if (event.type === 'waits') return `waiting until ${event.what}\n`;
  if (event.type === 'updated') {
    const fields = event.fields.map((field) => `spec.${field}`).join(', ');
    return `${fields} was changed during the move; the change is now applied in ${event.at} too\n`;
  }
  const who = event.pods.join(', ');
  if (event.type === 'starts') return `${who}: starts at ${event.at}\n`;
  if (event.type !== 'copied') {
    const words = {
      copies: 'copying',
      'hands-over': 'hands over',
      stops: 'stops',
      stays: 'restarts in its previous cluster',
    };
    return `${who}: ${words[event.type]}\n`;
  }
  const { sentBytes, totalBytes, tookMs, isLast } = event;
  const amount = `${formatBytes(sentBytes)} of ${formatBytes(totalBytes)}`;
  return `${who}: copied ${isLast ? 'the last ' : ''}${amount} in ${timeText(tookMs / 1000)}\n`;
}

/**
 * Returns the message for a finished move. `left` is the state of the source cluster, and `access`
 * has the options that select the source cluster.
 */
export function finishedMoveText(
  { from, to, name }: MoveRequest,
  left: SideView | undefined,
  access: ClusterOptions,
): string {
  const arrived = `${name.name} runs at ${to.name}\n`;
  const schedule = `A backup schedule stays behind in ${from.name}, where it can no longer back the set up. Schedule backups in ${to.name}.\n`;
  if (!left) return arrived + schedule;
  const [original] = annotationOf(left.set, PLACEHOLDER_FOR_ANNOTATION)?.split(' ') ?? [];
  const claims = left.claims.filter(
    (claim) => annotationOf(claim, COPY_OF_ANNOTATION) === original && !isUnexamined(claim),
  );
  const objects = [
    `${name.kind.toLowerCase()}/${name.name}`,
    ...claims.map((claim) => `pvc/${nameOf(claim)}`),
  ];
  const commands = [plainKubectl('-n', name.namespace, 'delete', ...objects)];
  const [removal] = stepWriter(access)({ how: '', commands }).commands;
  const data = claims.length > 0 ? ', and its PVCs with the old data' : '';
  return (
    `${arrived}${from.name} still has the set${data}. ` +
    `The scheduling gate ${MOVED_GATE} keeps its pods from starting. To remove the set, run:\n` +
    `  ${removal}\n${releaseText(left, access)}${schedule}`
  );
}

function releaseText({ set }: SideView, access: ClusterOptions): string {
  const release = helmReleaseOf(set);
  if (release === undefined) return '';
  const namespace = releaseNamespaceOf(set) ?? namespaceOf(set);
  const removal = commandWriter(access).command(
    commandOf('helm', 'uninstall', release, '-n', namespace),
  );
  return (
    `After that, an upgrade of the Helm release ${release} there would start a second, empty set. ` +
    `To remove the release there, with all its other workloads and their PVCs, run:\n  ${removal}\n`
  );
}

function classesText({ targetClaims }: Preview, to: string): string {
  const names = new Map<string, string[]>();
  for (const claim of targetClaims)
    append(names, claim.spec?.storageClassName || 'none', nameOf(claim));
  const parts = [...names].map(([name, claims]) => `${name} for ${abbreviatedList(claims)}`);
  return parts.length > 0 ? `StorageClass in ${to}: ${parts.join('; ')}\n` : '';
}

export function planText(
  { from, to, name }: MoveRequest,
  preview: Preview,
  members: readonly MemberForecast[],
): string {
  const { objects, remarks, record } = preview;
  const rows = members.map((member) => [
    member.pod,
    member.claims.join(',') || '-',
    `${member.isMeasured ? '' : 'up to '}${formatBytes(member.bytes)}`,
    timeText(member.copySeconds),
    member.isAtRest ? '-' : timeText(member.downSeconds),
    stepsOf(member, to.name),
  ]);
  const sum = (of: (member: MemberForecast) => number) =>
    members.reduce((total, member) => total + of(member), 0);
  const downs = members.map(({ downSeconds }) => downSeconds);
  const downSeconds = record.isAtOnce
    ? Math.max(0, ...downs)
    : sum((forecast) => forecast.downSeconds);
  const total = timeText(sum(({ copySeconds }) => copySeconds) + downSeconds);
  const pace = record.isAtOnce ? 'all members together' : 'one member at a time';
  return [
    `${name.kind} ${name.namespace}/${name.name} from ${from.name} to ${to.name}, ${pace}\n`,
    objects.length > 0
      ? `Objects to create in ${to.name} if they are missing: ${objects.join(', ')}\n`
      : '',
    classesText(preview, to.name),
    `\n${textTable([['MEMBER', 'PVCS', 'DATA', 'COPY', 'DOWNTIME', 'STEPS'], ...rows])}\n`,
    `${formatBytes(sum(({ bytes }) => bytes))} in about ${total}, `,
    `at ${formatBytes(ASSUMED_BYTES_PER_SECOND)}/s if members start as fast as they did last time.\n`,
    `${from.name} keeps the set without members, and its PVCs, until you delete them.\n`,
    ...remarks.map((remark) => `Warning: ${remark}\n`),
  ].join('');
}

function stepsOf({ claims, isAtRest, handsOver, copySeconds }: MemberForecast, to: string): string {
  if (isAtRest) return claims.length > 0 ? 'copy; stays offline' : 'stays offline';
  const steps = [
    copySeconds > 0 && 'copy',
    handsOver && 'hand over',
    'stop',
    claims.length > 0 && (copySeconds > 0 ? 'copy the rest' : 'copy'),
    `start at ${to}`,
  ];
  return steps.filter(Boolean).join(', ');
}
