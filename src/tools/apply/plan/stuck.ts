// Decides from the answers of `why` whether waiting longer for a rollout makes sense.
import { isWrongImage } from '../../explain/plan/pods/pull-advice.ts';
import {
  isIntendedWait,
  isBehindAnotherPod,
  type Explanation,
  type Reason,
} from '../../explain/plan/reason.ts';

/** Pods often crash a few times while the servers that they need are starting. */
const PATIENCE_MS = 30_000;
/** A shorter wait, such as for the first success of a probe, is not worth an explanation. */
const QUIET_MS = 10_000;

/** Since when an object has waited for something, and since when it has been failing. */
interface Trouble {
  readonly sinceMs: number;
  readonly failsSinceMs: number | undefined;
}

export type Troubles = ReadonlyMap<string, Trouble>;

type Answer = Pick<Explanation<string>, 'object' | 'waits' | 'members'>;

const FAILURES = [
  'ContainerCrashes',
  'ContainerRestarts',
  'ContainerRefused',
  'InvalidSpec',
  'FailedUpdate',
  'NoDriver',
];

/** A healthy start. The lines about the pods report it, and it needs no advice. */
const STARTING = ['ImagePulling', 'ContainerStarting', 'ApplicationStarting'];

/** Anything else may pass: a node is added, a volume is detached, or a Secret is delivered. */
function isFailure({ reason, message }: Reason<string>): boolean {
  if (reason === 'ImageNotPulled') return isWrongImage(message);
  if (reason === 'CreationRefused') return /violates PodSecurity| is invalid/.test(message);
  return FAILURES.includes(reason);
}

export function judgeRolloutProgress(answers: readonly Answer[], before: Troubles, nowMs: number) {
  const waiting = answers
    .flatMap((answer) => [answer, ...answer.members])
    .filter(({ waits }) => waits.length > 0);
  const troubles = new Map<string, Trouble>();
  /** The lasting waits that the user should know of, such as `Pod/web-1 NoNodeFits`. */
  const causes: string[] = [];
  let isFailing = false;
  let isStuck = false;
  for (const { object, waits } of waiting) {
    const own = waits.filter((wait) => !isIntendedWait(wait) && !isBehindAnotherPod(wait, object));
    if (own.length === 0) continue;
    const fails = own.some(isFailure);
    // The time goes on between two crashes, while the container only waits for its probe.
    const { sinceMs = nowMs, failsSinceMs = fails ? nowMs : undefined } = before.get(object) ?? {};
    troubles.set(object, { sinceMs, failsSinceMs });
    isFailing ||= fails;
    isStuck ||= fails && nowMs - (failsSinceMs ?? nowMs) >= PATIENCE_MS;
    if (failsSinceMs === undefined && nowMs - sinceMs >= QUIET_MS) {
      const unusual = own.filter(({ reason }) => !STARTING.includes(reason));
      causes.push(...unusual.map(({ reason }) => `${object} ${reason}`));
    }
  }
  const isHeld = waiting.length > 0 && waiting.every(({ waits }) => waits.every(isIntendedWait));
  return { troubles, causes, isFailing, isStuck, isHeld };
}
