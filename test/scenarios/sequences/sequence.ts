// Runs seeded sequences of overlapping steps on a real database, and asks the database for the
// result.
import { setTimeout as lasting } from 'node:timers/promises';
import { expect } from 'vitest';
import { seededRandom } from '../../../src/core/base/random.ts';
import { until } from '../../e2e/support/until.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { TestSet } from '../test-set.ts';
import type { Database, Steps } from './steps.ts';

export interface SequenceKind<D extends Database> extends Pick<
  Scenario,
  'name' | 'images' | 'timeoutMs'
> {
  readonly start: (stage: Stage) => Promise<D>;
  /** The steps are drawn from these groups in turn. */
  readonly groups: readonly Steps<D>[];
  readonly scenarios: number;
  /** Each scenario runs two sequences at once, which also suffer each other's node faults. */
  readonly runsInPairs: boolean;
}

const STEP_COUNT = 10;
const GAP_MS_MAX = 12_000;
const FIRST_SEED = Number(process.env['TEST_SEED'] ?? 1);

function drawSequence<D extends Database>(seed: number, groups: readonly Steps<D>[]) {
  const random = seededRandom(seed);
  return Array.from({ length: Math.max(STEP_COUNT, groups.length) }, (_, index) => {
    const steps = Object.entries(groups[index % groups.length]!);
    const [name, act] = steps[random.integer(steps.length)]!;
    return { name, act, pick: random.integer(1000), gapMs: random.integer(GAP_MS_MAX) };
  });
}

class Background {
  done: Promise<unknown> = Promise.resolve();
  #lastFault = this.done;

  add = (fault: () => Promise<unknown>): void => {
    this.done = this.done.then(fault);
    this.#lastFault = this.done;
    // The sequence reports the error when it awaits `done`.
    this.done.catch(() => {});
  };

  betweenFaults = (action: () => Promise<unknown>): Promise<unknown> => {
    const result = this.#lastFault.then(action);
    this.done = Promise.all([this.done, result.catch(() => {})]);
    this.done.catch(() => {});
    return result;
  };
}

async function runSequence<D extends Database>(
  kind: SequenceKind<D>,
  stage: Stage,
  { seed, background }: { seed: number; background: Background },
) {
  const { namespace } = stage;
  const steps = drawSequence(seed, kind.groups);
  const title = `${kind.name}, seed ${seed} (${steps.map(({ name }) => name).join(', ')})`;
  const database = await kind.start(stage);
  try {
    await database.writer.untilWriting(namespace, 'at the start');
    for (const { name, act, pick, gapMs } of steps) {
      process.stdout.write(`${kind.name}, seed ${seed}: ${name}\n`);
      await act({
        ...stage,
        database,
        pick,
        inBackground: background.add,
        betweenFaults: background.betweenFaults,
      });
      await lasting(gapMs);
    }
    await background.done;
    await database.writer.untilWriting(namespace, 'unaided, even with a broken template');
    await database.update('1');
    await until('the corrected spec is in force', () => database.isSettled(), {
      seconds: 600,
      everyMs: 500,
    });
    await background.done;
    await database.writer.untilWriting(namespace, 'after the correction');
    expect(await database.voters()).toEqual(database.members());
    const count = await database.writer.expectAllWrites(database.members());
    process.stdout.write(`${title}: none of ${count} acknowledged writes is lost\n`);
  } catch (cause) {
    process.stdout.write(`${title}: ${String(cause)}\n`);
    throw cause;
  } finally {
    database.close();
  }
}

/** `sequence-NAME-1` and so on. `TEST_SEED` is the seed of the first sequence. */
export function sequenceScenarios<D extends Database>(kind: SequenceKind<D>): Scenario[] {
  return Array.from({ length: kind.scenarios }, (_, index) => ({
    name: `sequence-${kind.name}-${index + 1}`,
    profiles: ['hardened'],
    runsAlone: true,
    needsRealCluster: true,
    timeoutMs: kind.timeoutMs ?? 1_800_000,
    images: ['node', ...(kind.images ?? [])],
    async run(stage) {
      const background = new Background();
      stage.afterwards(() => background.done);
      const other = kind.runsInPairs && (await stage.otherNamespace());
      const stages = other
        ? [stage, { ...stage, namespace: other, db: new TestSet(other) }]
        : [stage];
      const runs = stages.map((one, lane) =>
        runSequence(kind, one, { seed: FIRST_SEED + index * stages.length + lane, background }),
      );
      await Promise.allSettled(runs);
      await Promise.all(runs);
    },
  }));
}
