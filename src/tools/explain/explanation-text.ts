// Formats explanations for a terminal: one line for a healthy member, and a few for a waiting one.
import { humanDuration } from '../../core/api/meta/duration.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import { markedText } from '../../core/base/pure/warning.ts';
import { type Line, linesText } from '../../core/base/wrap-text.ts';
import { isConcern, type Note } from './plan/reason.ts';
import type { Explanation, MemberReport, Reason, Step } from './written.ts';

/** Unreadable resources are listed once for all explanations. */
export function explanationText(
  explanations: readonly Explanation[],
  nowMs: number,
  columns?: number,
): string {
  const printed = new Set<string>();
  const parts = explanations.map((one) =>
    linesText(explanationLines(one, nowMs, printed), columns),
  );
  const unread = new Set(explanations.flatMap((explanation) => explanation.unread));
  if (unread.size > 0) {
    parts.push(
      `You have no permission to read ${[...unread].join(', ')}, ` +
        'so the explanation may be incomplete.\n',
    );
  }
  return parts.join('\n');
}

function explanationLines(explanation: Explanation, nowMs: number, printed: Set<string>): Line[] {
  const { object, namespace, summary, waits, members } = explanation;
  const place = namespace === '' ? '' : ` in ${namespace}`;
  const isQuiet = waits.length === 0 && members.every((member) => member.waits.length === 0);
  // The changes of a stopped set may be waiting for its start.
  const mayRefuse = object.startsWith('Service/') && explanation.notes?.some(isConcern);
  const end = isQuiet && summary !== 'stopped' && !mayRefuse ? '; nothing is pending' : '';
  const lines: Line[] = [`${object.toLowerCase()}${place}: ${summary}${end}`];
  lines.push(...waits.flatMap((reason) => reasonLines(withNewSteps(reason, printed), nowMs, '  ')));
  for (const note of explanation.notes ?? []) lines.push(`  ${noteLine(note)}`);
  const width = Math.max(...members.map((member) => nameOf(member).length));
  for (const member of isQuiet ? [] : members) {
    const how = `${member.state}${ageText(member.since, nowMs)}`;
    lines.push(`  ${nameOf(member).padEnd(width)}  ${how}`);
    const indent = ' '.repeat(width + 4);
    const isRange = member.ordinals.last > member.ordinals.first;
    for (const reason of member.waits) {
      const message = isRange ? reason.message.replace(/^it will /, 'they will ') : reason.message;
      lines.push(...reasonLines(withNewSteps({ ...reason, message }, printed), nowMs, indent));
    }
  }
  return lines;
}

export const noteLine = (note: Note) => (isConcern(note) ? markedText(note) : `note: ${note}`);

/**
 * Several objects may have the same remedy, which is printed once. If it recreates their set,
 * repeating it would even delete the new PVCs.
 */
function withNewSteps(reason: Reason, printed: Set<string>): Reason {
  if (reason.waitsFor !== undefined) return reason;
  const keyOf = ({ how, commands }: Step) => {
    const text = commands.join('\n');
    return text.includes('--cascade=orphan') ? text : `${how}\n${text}`;
  };
  const fresh = reason.opens.filter(
    (step) => step.commands.length === 0 || !printed.has(keyOf(step)),
  );
  for (const step of fresh) printed.add(keyOf(step));
  const above = { how: 'the commands above also cover this', commands: [] };
  return { ...reason, opens: fresh.length < reason.opens.length ? [...fresh, above] : fresh };
}

/** `web-2`, `web-3…9`. */
function nameOf({ object, ordinals: { first, last } }: MemberReport): string {
  const name = object.slice(object.indexOf('/') + 1);
  return last > first ? `${name}…${last}` : name;
}

function reasonLines(reason: Reason, nowMs: number, indent: string): Line[] {
  const { message, opens, opensAt, waitsFor, lastLines = [] } = reason;
  const leftMs = (parseTime(opensAt) ?? 0) - nowMs;
  const when = leftMs >= 1000 ? `; continues in ${humanDuration(leftMs)}` : '';
  // The awaited object is named in the message, and its remedies are printed in its own section.
  const steps = waitsFor === undefined ? opens : [];
  const lines = steps.flatMap(({ how, commands }) => [
    `${indent}→ ${how}`,
    ...commands.map((command) => ({ command: `${indent}  ${command}` })),
  ]);
  // A single log line is not printed again if the message already quotes it.
  const isTold = lastLines.length === 1 && message.includes(lastLines[0]?.trim() ?? '');
  const said = isTold ? [] : lastLines.map((line) => ({ command: `${indent}│ ${line}` }));
  return [`${indent}${message}${when}`, ...said, ...lines];
}

function ageText(since: string | undefined, nowMs: number): string {
  const sinceMs = parseTime(since);
  return sinceMs === undefined ? '' : ` for ${humanDuration(Math.max(nowMs - sinceMs, 0))}`;
}

export function availabilityText(rollout: Record<'leastAvailable' | 'replicas', number>): string {
  const { leastAvailable, replicas } = rollout;
  if (replicas === 0) return 'no pod remains';
  return leastAvailable === 0
    ? 'for a while, no pod is available'
    : `at least ${leastAvailable} of ${replicas} pods stay available`;
}
