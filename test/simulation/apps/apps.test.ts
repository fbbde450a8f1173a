// The promises of Deployments, Jobs and DaemonSets are worth something only if they can be broken:
// here the controllers are run with a fault in their plans.
import { readFileSync, rmSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';
import { describe, expect, it } from 'vitest';
import { bundleProgram } from '../../../scripts/bundle-program.mjs';
import type * as Simulation from '../main.ts';
import { run } from '../run.ts';
import { databaseScenario, type Scenario, type Step } from '../scenario.ts';

type Change = readonly [from: string, to: string, otherFile?: string];

/** Replaces text in a file of `src/cluster/controllers`. */
function planted(file: string, changes: readonly Change[]): Plugin {
  return {
    name: 'planted',
    setup(bundler) {
      const fileOf = ([, , otherFile]: Change) => otherFile ?? file;
      const filter = new RegExp(`/controllers/(${changes.map(fileOf).join('|')})$`);
      bundler.onLoad({ filter }, ({ path }) => {
        const own = changes.filter((change) => path.endsWith(fileOf(change)));
        const contents = own.reduce(
          (text, [from, to]) => {
            if (!text.includes(from)) throw new Error(`${path} has no "${from}"`);
            return text.replace(from, to);
          },
          readFileSync(path, 'utf8'),
        );
        return { contents, loader: 'ts' };
      });
    },
  };
}

async function simulationWith(plugin: Plugin): Promise<typeof Simulation> {
  const file = await bundleProgram('test/simulation/main.ts', [plugin]);
  try {
    return (await import(pathToFileURL(file).href)) as typeof Simulation;
  } finally {
    rmSync(file, { force: true });
  }
}

const stepsOf = (...steps: (Pick<Step, 'name' | 'atMs'> & Partial<Step>)[]): Step[] =>
  steps.map((step, index) => ({ index, pick: 1, strength: 1, durationMs: 1_000, ...step }));

/** A quiet cluster of three nodes, in which users do only this. */
const quiet = (drawn: Scenario, steps: Step[]): Scenario => ({
  ...drawn,
  leaderElection: false,
  nodeCount: 3,
  latencyMs: 5,
  paceMs: 300,
  steps,
});

/** An update that never gets ready, scaled up and down. */
const stuckUpdate = stepsOf(
  { name: 'scale-deployment', atMs: 5_000, pick: 10 },
  { name: 'break-deployment', atMs: 20_000 },
  { name: 'scale-deployment', atMs: 40_000, pick: 15 },
  { name: 'scale-deployment', atMs: 60_000, pick: 7 },
);
const newDaemons = stepsOf({ name: 'update-daemonset', atMs: 60_000 });

describe('beside a database', () => {
  it.each<[string, string, number, Step[], string, readonly Change[]]>([
    [
      'a Deployment decides on a status that is older than its size',
      'deploymentStaysAvailable',
      6,
      stuckUpdate,
      'deployment/plan/replica-sets.ts',
      [
        ['Math.min(availableReplicasOf(set), sizeOf(set))', 'availableReplicasOf(set)'],
        ['.every(isObserved)', '.every(() => true)', 'deployment/plan/roll-out.ts'],
        ['isObserved(set)', 'true', 'deployment/plan/scale-sets.ts'],
        ['isObserved(set)', 'true', 'deployment/plan/plan-deployment.ts'],
      ],
    ],
    [
      'a DaemonSet updates all nodes at once',
      'daemonsStayAvailable',
      6,
      newDaemons,
      'daemonset/plan/daemon-view.ts',
      [
        [
          'return given === 0 && resolveMaxSurge(view) === 0 ? 1 : given;',
          'return given + view.desired;',
        ],
      ],
    ],
    [
      'a DaemonSet makes a second pod on each node',
      'oneDaemonANode',
      6,
      newDaemons,
      'daemonset/plan/plan-daemons.ts',
      [['if (runs && pods.length === 0)', 'if (runs && pods.length < 2)']],
    ],
    [
      'a Job goes on beyond its limit of failures',
      'jobKeepsToItsLimits',
      1,
      stepsOf({ name: 'run-job', atMs: 60_000, pick: 2 }),
      'job/plan/job-outcome.ts',
      [['failed > backoffLimit ||', 'failed > backoffLimit + 2 ||']],
    ],
  ])('the simulation detects that %s', async (_fault, invariant, seed, steps, file, changes) => {
    const scenario = quiet(databaseScenario(seed), steps);
    expect((await run(scenario)).violation).toBeUndefined();
    const broken = await simulationWith(planted(file, changes));
    expect((await broken.run(scenario)).violation?.invariant).toBe(invariant);
  });
});
