// Formats explanations for a terminal: one line for a healthy member, and a few for a waiting one.
import { parseTime } from '../../core/base/pure/time.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { Explanation, MemberReport, Reason, Step } from './written.ts';

/** Unreadable resources are listed once for all explanations. */
export function explanationText(explanations: readonly Explanation[], nowMs: number): string {
  const parts = explanations.map((explanation) => formatExplanation(explanation, nowMs));
  const unread = new Set(explanations.flatMap((explanation) => explanation.unread));
  if (unread.size > 0) {
    parts.push(
      `You have no permission to read ${[...unread].join(', ')}, ` +
        'so the explanation may be incomplete.\n',
    );
  }
  return parts.join('\n');
}

function formatExplanation(explanation: Explanation, nowMs: number): string {
  const { object, namespace, summary, waits, members } = explanation;
  const place = namespace === '' ? '' : ` in ${namespace}`;
  const isQuiet = waits.length === 0 && members.every((member) => member.waits.length === 0);
  // The changes of a stopped set may be waiting for its start.
  const mayRefuse =
    object.startsWith('Service/') &&
    explanation.notes?.some((note) => note.startsWith('warning: '));
  const end = isQuiet && summary !== 'stopped' && !mayRefuse ? '; nothing is pending' : '';
  const lines = [`${object.toLowerCase()}${place}: ${summary}${end}`];
  lines.push(...waits.flatMap((reason) => reasonLines(reason, nowMs, '  ')));
  for (const note of explanation.notes ?? []) lines.push(`  ${noteLine(note)}`);
  const width = Math.max(...members.map((member) => nameOf(member).length));
  const printed = new Set<string>();
  for (const member of isQuiet ? [] : members) {
    const how = `${member.state}${ageText(member.since, nowMs)}`;
    lines.push(`  ${nameOf(member).padEnd(width)}  ${how}`);
    const indent = ' '.repeat(width + 4);
    const isRange = member.ordinals.last > member.ordinals.first;
    for (const reason of member.waits) {
      const message = isRange ? reason.message.replace(/^it will /, 'they will ') : reason.message;
      const opens = reason.opens.map((step) => unlessPrinted(step, printed));
      lines.push(...reasonLines({ ...reason, message, opens }, nowMs, indent));
    }
  }
  return `${lines.map(terminalLine).join('\n')}\n`;
}

export const noteLine = (note: string) => (note.startsWith('warning: ') ? note : `note: ${note}`);

/** Members may share a step that recreates their set. Repeating it would delete the new PVCs. */
function unlessPrinted(step: Step, printed: Set<string>): Step {
  const key = step.commands.join('\n');
  if (printed.has(key)) return { how: 'the commands above also cover this member', commands: [] };
  if (key.includes('--cascade=orphan')) printed.add(key);
  return step;
}

/** `web-2`, `web-3…9`. */
function nameOf({ object, ordinals: { first, last } }: MemberReport): string {
  const name = object.slice(object.indexOf('/') + 1);
  return last > first ? `${name}…${last}` : name;
}

function reasonLines(reason: Reason, nowMs: number, indent: string): string[] {
  const { message, opens, opensAt, waitsFor, lastLines = [] } = reason;
  const leftMs = (parseTime(opensAt) ?? 0) - nowMs;
  const when = leftMs >= 1000 ? `; continues in ${durationText(leftMs)}` : '';
  // The awaited object is named in the message, and its remedies are printed in its own section.
  const steps = waitsFor === undefined ? opens : [];
  const lines = steps.flatMap(({ how, commands }) => [
    `→ ${how}`,
    ...commands.map((command) => `  ${command}`),
  ]);
  // A single log line is not printed again if the message already quotes it.
  const isTold = lastLines.length === 1 && message.includes(lastLines[0]?.trim() ?? '');
  const said = isTold ? [] : lastLines.map((line) => `│ ${line}`);
  return [`${message}${when}`, ...said, ...lines].map((line) => `${indent}${line}`);
}

function ageText(since: string | undefined, nowMs: number): string {
  const sinceMs = parseTime(since);
  return sinceMs === undefined ? '' : ` for ${durationText(Math.max(nowMs - sinceMs, 0))}`;
}

export function availabilityText(rollout: Record<'leastAvailable' | 'replicas', number>): string {
  const { leastAvailable, replicas } = rollout;
  if (replicas === 0) return 'no pod remains';
  return leastAvailable === 0
    ? 'for a while, no pod is available'
    : `at least ${leastAvailable} of ${replicas} pods stay available`;
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

/**
 * Formats a duration as `45s`, `2m40s`, `3h5m` or `12d`. The second unit is omitted once the first
 * reaches ten.
 */
export function durationText(ms: number): string {
  const at = UNITS.findIndex(([, size]) => ms >= size);
  const [unit, size] = UNITS[at] ?? ['s', 1000];
  const count = Math.floor(ms / size);
  const [lesser, lesserSize] = UNITS[at + 1] ?? ['', ms + 1];
  const rest = Math.floor((ms % size) / lesserSize);
  return count >= 10 || rest === 0 || at < 0
    ? `${count}${unit}`
    : `${count}${unit}${rest}${lesser}`;
}
