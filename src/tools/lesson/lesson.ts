// Runs the experiments of the lesson on a cluster, and reports what happens there.
import type { Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Random } from '../../core/base/random.ts';
import { watch } from '../explain/watch.ts';
import { emptyCluster, readInitialState } from './empty-cluster.ts';
import { ExperimentOperations, type LessonEvent } from './experiment-operations.ts';
import { EXPERIMENT_SCRIPTS, type ExperimentScript } from './experiment-scripts.ts';
import { LessonJournal } from './journal.ts';
import { NAMESPACE, LessonObjects, type LessonCluster } from './lesson-objects.ts';
import { STEPS } from './steps.ts';

export interface Finding {
  readonly claim: string;
  readonly holds: boolean;
}

/** Only then has the experiment shown its answer. */
export const isObserved = (findings: readonly Finding[]) => findings.every(({ holds }) => holds);

/** Experiments can run in any order and repeatedly, one at a time. */
export interface Lesson {
  /**
   * Resets the cluster, runs the experiment, and returns a finding for each of its statements.
   * Throws the signal's reason, or OrdinalError: `ORD_LESSON_WHAT` for an unknown ID,
   * `ORD_LESSON_STUCK`, and `ORD_INTERRUPTED` after `stop`.
   */
  run(id: string, report: (event: LessonEvent) => void, signal?: AbortSignal): Promise<Finding[]>;
  /** Leaves the cluster as it is. */
  stop(): Promise<void>;
}

/** The cluster must have a node and no pods. */
export async function startLesson(
  cluster: LessonCluster,
  { clock, random }: { clock: Clock; random: Random },
): Promise<Lesson> {
  const stopping = new AbortController();
  const { signal } = stopping;
  const initial = await readInitialState(cluster.client);
  const journal = new LessonJournal();
  let watching = Promise.resolve();
  await new Promise((begun, failed) => {
    const tell = journal.note.bind(journal);
    watching = watch(cluster.client, {
      clock,
      random,
      signal,
      namespace: NAMESPACE,
      begun,
      tell,
    }).catch(failed);
  });
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const done = last.then(work);
    last = done.catch(() => {});
    return done;
  };
  return {
    run: (id, report, cancelled = signal) =>
      inTurn(async () => {
        const experiment = experimentOf(id);
        const stage = new LessonObjects(cluster, clock, AbortSignal.any([signal, cancelled]));
        const bench = new ExperimentOperations(stage, journal, report);
        await emptyCluster(stage, initial);
        if (experiment.needs) await bench.start(experiment.needs);
        await bench.catchUp();
        journal.listen((clusterEvent) => report({ type: 'happening', happening: clusterEvent }));
        const verdicts = await experiment.perform(bench).finally(() => journal.listen(undefined));
        return Object.entries(experiment.claims).map(([name, claim]) => ({
          claim,
          holds: verdicts[name] === true,
        }));
      }),
    async stop() {
      stopping.abort(new OrdinalError('ORD_INTERRUPTED', 'the lesson has ended'));
      await watching;
    },
  };
}

export function experimentOf(id: string) {
  const experiment = STEPS.flatMap(({ experiments }) => experiments).find(
    (candidate) => candidate.id === id,
  );
  const performances: Readonly<Record<string, ExperimentScript>> = EXPERIMENT_SCRIPTS;
  const performance = experiment && performances[id];
  if (performance) return { ...experiment, ...performance };
  throw new OrdinalError('ORD_LESSON_WHAT', `the lesson has no experiment ${JSON.stringify(id)}`);
}
