// Makes a change as `ordinal plan` says, and compares its forecast with what happens.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import { isRunning } from '../test-namespace.ts';
import type { Change } from './situation.ts';
import { paste, saveManifest, untilWhy, type PrintedStep, runOrdinal } from './user.ts';

interface Rollout {
  readonly steps: readonly { readonly pod: string; readonly does: string }[];
  readonly leastAvailable: number;
  readonly newClaims: readonly string[];
  readonly grownClaims: readonly string[];
  readonly migratedClaims: readonly string[];
  readonly mayRestart: readonly string[];
  readonly stuck: readonly PrintedStep[];
}

interface Forecast {
  readonly change: string;
  readonly wayAround: readonly PrintedStep[];
  readonly rollout: Rollout;
}

export async function followPlan(situation: Change, stage: Stage): Promise<void> {
  const { db, namespace } = stage;
  const file = saveManifest(stage, await situation.change(stage));
  const plan = async (output: string) => {
    const { code, stdout, stderr } = await runOrdinal(
      stage,
      'plan',
      '-f',
      file,
      `--output=${output}`,
    );
    expect(code, stdout + stderr).toBe(2);
    return stdout;
  };
  const text = await plan('text');
  expect(text).not.toMatch(/-f MANIFEST/);
  const [{ change, wayAround, rollout }] = JSON.parse(await plan('json')) as [Forecast];
  const before = stateOf(stage);
  const fewestReady = namespace.watchReady([
    ...before.pods.keys(),
    ...rollout.steps.map(({ pod }) => pod),
  ]);

  await paste(stage, commandsOf(wayAround));
  if (change !== 'refused') await namespace.kubectl('apply', '-f', file);
  const lastSteps = new Map(rollout.steps.map(({ pod, does }) => [pod, does]));
  await namespace.until(`the steps are done:\n${text}`, () =>
    [...lastSteps].every(([pod, does]) => {
      const now = namespace.pod(pod);
      return does === 'end' ? !now : isRunning(now) && now.metadata.uid !== before.pods.get(pod);
    }),
  );
  // What the forecast calls stuck must stay so, until its commands are run.
  const isStuck = rollout.stuck.length > 0;
  await untilWhy(stage, db.word, [
    `the rollout ${isStuck ? 'waits' : 'ends'}:\n${text}`,
    ({ reasons }) => situation.mayNeedWhy ?? reasons.length > 0 === isStuck,
  ]);
  await expectRollout(stage, rollout, before);
  expect(fewestReady(), text).toBeGreaterThanOrEqual(rollout.leastAvailable);

  await situation.whileHeld?.(stage);
  await paste(stage, commandsOf(rollout.stuck));
  await untilWhy(stage, db.word, [
    'nothing is pending',
    async ({ reasons }) => {
      if (situation.mayNeedWhy)
        await paste(stage, commandsOf(reasons.flatMap((reason) => reason.opens)));
      return reasons.length === 0;
    },
  ]);
  expect(fewestReady(), text).toBeGreaterThanOrEqual(Math.min(rollout.leastAvailable, 1));
  await situation.solved?.(stage);
  await db.expectData(situation.keeps ?? db.written);
  for (const words of situation.says ?? []) expect(text).toMatch(words);
}

const commandsOf = (steps: readonly PrintedStep[]) => steps.flatMap(({ commands }) => commands);

function stateOf({ db, namespace }: Stage) {
  const claims = namespace.claimNames().map((name) => {
    const { spec, status } = namespace.claim(name) ?? {};
    return [name, { size: status?.capacity?.['storage'], class: spec?.storageClassName }] as const;
  });
  return {
    stops: db.stops.length,
    pods: new Map(namespace.podNames().map((name) => [name, namespace.pod(name)?.metadata.uid])),
    claims: new Map(claims),
  };
}

async function expectRollout(stage: Stage, rollout: Rollout, before: ReturnType<typeof stateOf>) {
  const { steps, mayRestart, newClaims, grownClaims, migratedClaims } = rollout;
  const changed = (names: readonly string[], part: 'size' | 'class') =>
    names.every(
      (name) => stateOf(stage).claims.get(name)?.[part] !== before.claims.get(name)?.[part],
    );
  await stage.namespace.until(
    'the PVCs have changed as forecast',
    () => changed(grownClaims, 'size') && changed(migratedClaims, 'class'),
  );
  const created = stage.namespace.claimNames().filter((name) => !before.claims.has(name));
  expect(created, 'the new PVCs').toEqual(newClaims.toSorted());

  const podsThat = (...verbs: string[]) =>
    steps.filter(({ does }) => verbs.includes(does)).map(({ pod }) => pod);
  // A pod that starts under the name of an old one has been deleted with its set, in any order.
  const unordered = [...podsThat('start').filter((pod) => before.pods.has(pod)), ...mayRestart];
  const stops = stage.db.stops.slice(before.stops).filter((pod) => !unordered.includes(pod));
  expect(stops, 'the pods that were stopped').toEqual(podsThat('restart', 'end'));
}
