// The plan and the progress of `ordinal move`, as text.
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { append } from '../../core/base/pure/lists.ts';
import { abbreviatedList } from '../../core/volume-copy/plan/tar-messages.ts';
import type { MoveEvent } from '../../tools/move/move-options.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import type { MemberForecast } from '../../tools/move/plan/forecast.ts';
import type { Preview, ReleasePreview } from '../../tools/move/preview.ts';
import { tableText } from '../print-untrusted.ts';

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
  if (event.type === 'skips')
    return `${event.set}: skipped, because it has ${event.hasArrived ? 'already arrived' : 'no members'}\n`;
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

function classesText(previews: readonly Preview[], to: string): string {
  const names = new Map<string, string[]>();
  for (const claim of previews.flatMap(({ targetClaims }) => targetClaims))
    append(names, claim.spec?.storageClassName || 'none', nameOf(claim));
  const parts = [...names].map(([name, claims]) => `${name} for ${abbreviatedList(claims)}`);
  return parts.length > 0 ? `StorageClass in ${to}: ${parts.join('; ')}\n` : '';
}

export function planText(
  { from, to, name }: MoveRequest,
  { previews, remarks: general }: ReleasePreview,
  members: readonly MemberForecast[],
): string {
  const { record } = previews[0]!;
  const objects = [...new Set(previews.flatMap((preview) => preview.objects))];
  const remarks = [...new Set([...general, ...previews.flatMap((preview) => preview.remarks)])];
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
  const last = previews.some(({ side }) => side.group) ? ', and then its other workloads' : '';
  const pace = record.isAtOnce ? 'all members together' : `one member at a time${last}`;
  return [
    `${name.kind} ${name.namespace}/${name.name} from ${from.name} to ${to.name}, ${pace}\n`,
    objects.length > 0
      ? `Objects to create in ${to.name} if they are missing: ${objects.join(', ')}\n`
      : '',
    classesText(previews, to.name),
    `\n${tableText([['MEMBER', 'PVCS', 'DATA', 'COPY', 'DOWNTIME', 'STEPS'], ...rows])}\n`,
    `${formatBytes(sum(({ bytes }) => bytes))} in about ${total}, `,
    `at ${formatBytes(ASSUMED_BYTES_PER_SECOND)}/s if members start as fast as they did last time.\n`,
    `The cluster ${from.name} keeps ${keptText(previews)} PVCs, until you delete them.\n`,
    ...remarks.map((remark) => `Warning: ${remark}\n`),
  ].join('');
}

function keptText(previews: readonly Preview[]): string {
  if (previews.some(({ side }) => side.group)) return 'the stopped workloads, and their';
  return previews.length > 1
    ? 'the sets without members, and their'
    : 'the set without members, and its';
}

function stepsOf(
  { pod, claims, isAtRest, handsOver, copySeconds }: MemberForecast,
  to: string,
): string {
  if (pod.startsWith('pvc/')) return 'copy';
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
