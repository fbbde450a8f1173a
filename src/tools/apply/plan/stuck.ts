// Decides from the answers of `why` whether waiting longer for a rollout makes sense.
import {
  isIntendedWait,
  needsUser,
  type Explanation,
  type Reason,
} from '../../explain/plan/reason.ts';

/** Pods often crash a few times while the servers that they need are starting. */
const PATIENCE_MS = 30_000;
/** A probe fails for as long as its server starts, which takes a minute for many databases. */
const PROBE_PATIENCE_MS = 120_000;

/** For each object that needs the user's help, the time since which it has needed it. */
export type StuckSince = ReadonlyMap<string, number>;

type Answer = Pick<Explanation<string>, 'object' | 'waits' | 'members'>;

function waitsOf(answers: readonly Answer[]): [string, Reason<string>][] {
  return answers
    .flatMap((one) => [one, ...one.members])
    .flatMap(({ object, waits }) => waits.map((wait): [string, Reason<string>] => [object, wait]));
}

export function judgeRolloutProgress(
  answers: readonly Answer[],
  before: StuckSince,
  nowMs: number,
) {
  const waits = waitsOf(answers);
  const needy = waits.filter(([object, wait]) => needsUser(wait, object));
  const troubles: StuckSince = new Map(needy.map(([key]) => [key, before.get(key) ?? nowMs]));
  const isStuck = needy.some(([object, { reason }]) => {
    const forMs = nowMs - (troubles.get(object) ?? nowMs);
    return forMs >= (reason === 'ProbeFails' ? PROBE_PATIENCE_MS : PATIENCE_MS);
  });
  const isHeld = waits.length > 0 && waits.every(([, wait]) => isIntendedWait(wait));
  return { troubles, isStuck, isHeld };
}
