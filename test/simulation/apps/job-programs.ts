// What runs in the pods of Jobs: each program ends by itself, well or not.
import { controllerOf, isTerminating, uidOf } from '../../../src/core/api/meta/object.ts';
import { pods } from '../../../src/core/api/resources.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import type { PodMoods } from '../simulated-node.ts';
import type { AppsContext } from './apps.ts';

const LOOK_MS = 1_000;
const SECONDS_MAX = 20;
/** One in so many fails. */
const FAILS = 4;

export function runJobPrograms(
  { history, world }: AppsContext,
  moods: PodMoods,
  seed: number,
): void {
  const random = seededRandom(seed);
  const known = new Set<string>();
  const look = () => {
    for (const pod of history.objects(pods).values()) {
      const isRunning = pod.status?.phase === 'Running' && !isTerminating(pod);
      if (controllerOf(pod)?.kind !== 'Job' || !isRunning || known.has(uidOf(pod))) continue;
      known.add(uidOf(pod));
      const mood = random.integer(FAILS) === 0 ? 'failed' : 'succeeded';
      const runsMs = random.integer(SECONDS_MAX) * 1000;
      world.schedule(runsMs, () => moods.set(uidOf(pod), mood));
    }
    world.schedule(LOOK_MS, look);
  };
  look();
}
