// Adjacent members that wait for the same thing are reported once, however many there are.
import type { MemberReport, Reason } from '../reason.ts';

export function mergeMembers(reports: readonly MemberReport[]): MemberReport[] {
  const merged: MemberReport[] = [];
  for (const report of reports) {
    const before = merged.at(-1);
    if (!before || !isSame(before, report)) {
      merged.push(report);
      continue;
    }
    const ordinals = { first: before.ordinals.first, last: report.ordinals.last };
    merged[merged.length - 1] = { ...before, ordinals };
  }
  return merged;
}

function isSame(left: MemberReport, right: MemberReport): boolean {
  const isNext = left.ordinals.last + 1 === right.ordinals.first;
  return (
    isNext && left.state === right.state && comparisonKey(left.waits) === comparisonKey(right.waits)
  );
}

/** Commands are not compared, because they name the first member as an example. */
const comparisonKey = (waits: readonly Reason[]) =>
  waits.map(({ reason, message }) => `${reason} ${message}`).join('\n');
