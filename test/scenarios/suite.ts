// Turns scenarios into vitest tests that run concurrently on one cluster.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { installAddons } from './addons.ts';
import type { Cluster } from './cluster.ts';
import { startEmbeddedCluster } from './embedded-cluster.ts';
import type { Profile } from './profiles.ts';
import { Rendezvous } from './rendezvous.ts';
import { resticStorage, stopResticStorage } from './restic-storage.ts';
import { withLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { TestNamespace } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

const SETUP_MS = 900_000;
const SCENARIO_MS = 900_000;

export interface Run {
  readonly scenario: Scenario;
  readonly profile: Profile;
}

interface Clusters {
  main?: Cluster;
  peer?: Cluster;
}

export function defineSuite(
  startCluster: () => Promise<Cluster>,
  runs: readonly Run[],
  kind: Cluster['kind'] = 'embedded',
): void {
  const clusters: Clusters = {};

  beforeAll(async () => {
    clusters.main = await startCluster();
    if (!runs.some(({ scenario }) => scenario.needsPeer)) return;
    clusters.peer = await startEmbeddedCluster({ isPeer: true });
  }, SETUP_MS);
  afterAll(
    () => Promise.all([clusters.main?.stop(), clusters.peer?.stop(), stopResticStorage()]),
    SETUP_MS,
  );

  const early = runs.filter(({ scenario }) => kind === 'real' && scenario.withoutController);
  const late = runs.filter((run) => !early.includes(run));
  if (early.length > 0) {
    describe('without the controller', () => {
      beforeAll(() => expectNothingInstalled(clusters), SETUP_MS);
      afterAll(() => expectNothingInstalled(clusters), SETUP_MS);
      defineGroups(early, clusters);
    });
  }
  if (late.length > 0) {
    describe('with the controller', () => {
      beforeAll(async () => await clusters.main?.installController?.(), SETUP_MS);
      defineGroups(late, clusters);
    });
  }
}

async function expectNothingInstalled({ main }: Clusters): Promise<void> {
  expect(await main?.api.kubectl(['get', 'crd', '-o=name'])).not.toContain('ordinal.dev');
  const admin = await main?.api.kubectl(['get', 'clusterrole/admin', '-o=json']);
  expect(admin).not.toContain('ordinal.dev');
}

function defineGroups(runs: readonly Run[], clusters: Clusters): void {
  const load = async (some: readonly Run[]) =>
    await clusters.main?.loadImages(some.flatMap(({ scenario }) => scenario.images ?? []));
  const groups = new Map<string, Run[]>();
  for (const run of runs) {
    const title = run.scenario.runsAlone ? 'alone' : 'side by side';
    const key = run.scenario.runsAlone ? `${title}:${run.scenario.name}` : title;
    groups.set(key, [...(groups.get(key) ?? []), run]);
  }
  for (const [key, group] of groups) {
    describe(key.replace(/:.*/, ''), () => {
      const rendezvous = new Rendezvous(group.length);
      beforeAll(() => load(group), SETUP_MS);
      for (const run of group) {
        const body = async () => {
          try {
            await perform(run, clusters, rendezvous);
          } finally {
            await rendezvous.leave();
          }
        };
        test.concurrent(
          `${run.scenario.name} (${run.profile})`,
          body,
          run.scenario.timeoutMs ?? SCENARIO_MS,
        );
      }
    });
  }
}

async function perform({ scenario, profile }: Run, clusters: Clusters, rendezvous: Rendezvous) {
  const name = `${scenario.name}-${profile}-${randomBytes(2).toString('hex')}`;
  const directory = mkdtempSync(join(tmpdir(), 'ordinal-scenario-'));
  const setKind = scenario.withoutController ? 'StatefulSet' : 'OrdinalSet';
  const created: TestNamespace[] = [];
  const create = async (cluster: Cluster | undefined, namespaceName: string) => {
    if (!cluster) throw new Error('the scenario must declare needsPeer');
    const namespace = new TestNamespace(cluster, namespaceName, { profile, setKind });
    created.push(namespace);
    await namespace.create();
    return namespace;
  };
  const used = [clusters.main!, ...(scenario.needsPeer ? [clusters.peer!] : [])];
  const cleanUps: (() => Promise<void>)[] = [];
  const hasAddons = profile === 'addons';
  const secondCluster = async () => {
    const second = await clusters.main?.startSecond?.();
    if (!second) throw new Error('the scenario must declare needsRealCluster');
    used.push(second);
    cleanUps.push(() => second.stop());
    if (hasAddons) cleanUps.push(await installAddons(second, { withDrivers: false }));
    return second;
  };
  try {
    if (hasAddons) cleanUps.push(await installAddons(clusters.main!, { withDrivers: true }));
    const namespace = await create(clusters.main, name);
    const storage = scenario.usesRestic && (await resticStorage(namespace.cluster, profile));
    const location = storage ? storage.locationOf(name) : directory;
    const stage: Stage = {
      cluster: namespace.cluster,
      namespace,
      db: new TestSet(namespace),
      directory,
      location,
      otherNamespace: (ending = 'other') => create(clusters.main, `${name}-${ending}`),
      secondCluster,
      peerNamespace: () => create(clusters.peer, name),
      together: (step, action) => rendezvous.meet(step, action),
      afterwards: (cleanUp) => rendezvous.afterAllRuns(cleanUp),
    };
    await withLedger({ name, clusters: used, location, changing: scenario.changing }, () =>
      scenario.run(stage),
    );
  } catch (error) {
    const descriptions = await Promise.all(created.map((namespace) => namespace.describe()));
    process.stderr.write(`${name} failed: ${String(error)}\n${descriptions.join('\n')}\n`);
    throw error;
  } finally {
    rmSync(directory, { recursive: true, force: true });
    await Promise.all(created.map((namespace) => namespace.delete()));
    for (const cleanUp of cleanUps.toReversed()) await cleanUp();
  }
}
