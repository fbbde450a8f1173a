// Installs an earlier controller by that version's guide, and upgrades it by today's.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { leases, pods, type Pod } from 'ordinalset';
import { expect } from 'vitest';
import { VERSION } from '../../src/core/base/version.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { outputOf } from './cluster.ts';
import type { Scenario, Stage } from './scenario.ts';
import { TestSet } from './test-set.ts';

const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));
const SYSTEM = 'ordinal-system';

async function shell(script: string, env: Record<string, string>): Promise<void> {
  const argv = ['bash', '-euo', 'pipefail', '-c', script];
  outputOf(argv, await runCommand(argv, { env, timeoutMs: 600_000 }));
}

async function buildPrevious(directory: string, commit: string): Promise<string> {
  const folder = join(directory, 'previous');
  const script = `mkdir "$FOLDER"; git -C "$CHECKOUT" archive ${commit} | tar -x -C "$FOLDER"
    cd "$FOLDER"
    if cmp -s package-lock.json "$CHECKOUT/package-lock.json"; then
      cp -a "$CHECKOUT/node_modules" . && npm run --silent build
    else npm ci --silent --no-audit; fi`;
  await shell(script, { FOLDER: folder, CHECKOUT });
  return folder;
}

/**
 * Runs the first commands under a heading of a checkout's guide, with that checkout's `ordinal`.
 * There is no registry, so the image is loaded on the nodes under the name that it is pushed as.
 */
async function followGuide({ cluster, directory }: Stage, checkout: string, heading: string) {
  const guide = readFileSync(join(checkout, 'docs/guides/production.md'), 'utf8');
  const block = /```console\n(.*?)```/s.exec(guide.slice(guide.indexOf(`## ${heading}\n`)))?.[1];
  const [build = '', ...others] = (block ?? '').trim().split(/\s*\n\s*/);
  // Earlier guides push with skopeo.
  const rest = others.filter((line) => !line.startsWith('skopeo'));
  const [, image] = /--image (\S+)/.exec(rest.join(' ')) ?? [];
  const archive = 'ordinal.tar';
  const env = { KUBECONFIG: cluster.api.kubeconfig, DIRECTORY: directory, CHECKOUT: checkout };
  const prelude = 'cd "$DIRECTORY"; ordinal() { node "$CHECKOUT/bin/ordinal.js" "$@"; }';
  await shell(
    `${prelude}; ${build.replace(' --push', '')} --output ${archive} --tag ${image}`,
    env,
  );
  await cluster.loadArchive?.(join(directory, archive));
  await shell([prelude, ...rest].join('\n'), env);
}

async function leadingPod({ cluster, namespace }: Stage): Promise<Pod> {
  const { client } = cluster.api;
  return await namespace.until('one of exactly two controller pods leads', async () => {
    const { items } = await client.resource(pods).list({ namespace: SYSTEM });
    const lock = { namespace: SYSTEM, name: 'ordinal-controller' };
    const holder = (await client.resource(leases).get(lock)).spec?.holderIdentity;
    return (
      items.length === 2 && items.find(({ metadata }) => holder?.startsWith(`${metadata.name}_`))
    );
  });
}

/** Two sets whose rollouts have reached only the last member: one is paused, and one is stuck. */
async function unfinishedRollouts({ namespace }: Stage): Promise<TestSet[]> {
  const paused = new TestSet(namespace, 'paused');
  const stuck = new TestSet(namespace, 'stuck');
  const partition = (at: number) => ({ updateStrategy: { rollingUpdate: { partition: at } } });
  await Promise.all([
    paused.start(2, { kind: 'OrdinalSet', spec: partition(1) }),
    stuck.start(2, { kind: 'OrdinalSet' }),
  ]);
  await paused.apply({ version: '2' });
  await stuck.apply({ container: { readinessProbe: { exec: { command: ['false'] } } } });
  const isReplaced = (set: TestSet) =>
    set.stops.length > 0 &&
    !set.pod(1)?.metadata.deletionTimestamp &&
    set.pod(1)?.status?.phase === 'Running';
  await namespace.until('both have an updated member', () => [paused, stuck].every(isReplaced));
  await paused.apply({ spec: { paused: true, ...partition(0) } });
  return [paused, stuck];
}

async function stoppedWithEdit({ namespace }: Stage): Promise<TestSet> {
  const set = new TestSet(namespace, 'stopped');
  await set.start(2, { kind: 'OrdinalSet' });
  await set.apply({ version: '2', spec: { stopped: true } });
  await set.running([]);
  return set;
}

/** The version of each PVC, which every write changes. */
const claimVersions = ({ namespace }: Stage, names: readonly string[]) =>
  names.map((name) => `${name} ${namespace.claim(name)?.metadata.resourceVersion}`);

const upgradeFrom = (
  name: string,
  commit: string,
  { keepsClaims = false, hasStops = false } = {},
): Scenario => ({
  name,
  timeoutMs: 1_800_000,
  profiles: ['plain'],
  runsAlone: true,
  needsRealCluster: true,
  withoutController: true,
  async run(stage) {
    const { cluster, db, directory, namespace, afterwards } = stage;
    const previous = await buildPrevious(directory, commit);
    afterwards(async () => {
      await cluster.api.kubectl(['delete', 'ordinalsets', '--all', '-n', namespace.name]);
      await cluster.api.ordinal(['uninstall', '--crds']);
      // This renews kubectl's cache of the kinds, which `get all` in a later scenario goes by.
      await cluster.api.kubectl(['api-resources']);
    });
    await followGuide(stage, previous, 'Install');
    const hooks = { leave: { command: ['true'] } };
    await db.start(3, { kind: 'OrdinalSet', spec: { minAvailable: 'Majority', hooks } });
    const before = db.identities([0, 1, 2]);
    const unfinished = await unfinishedRollouts(stage);
    const halfway = unfinished.map((set) => set.identities([0, 1]));
    const stopped = hasStops ? await stoppedWithEdit(stage) : undefined;
    const claims = namespace.claimNames();
    const versions = claimVersions(stage, claims);

    await followGuide(stage, CHECKOUT, 'Upgrade');
    const { metadata } = await leadingPod(stage);
    const build = metadata.annotations?.['ordinal.dev/build'];
    const log = await cluster.api.kubectl(['logs', '-n', SYSTEM, metadata.name ?? '']);
    expect(log.split('\n')[0]).toBe(`ordinal-controller ${VERSION}, build ${build}`);

    // The new controller has reconciled the set once it has added a member.
    await db.apply({ spec: { replicas: 4 } });
    await db.running([0, 1, 2, 3]);
    await namespace.kubectl('wait', db.word, '--for=jsonpath={.status.readyReplicas}=4');
    await namespace.kubectl('wait', db.word, '--for=condition=Ready');
    expect(await namespace.events('OutdatedCRD')).toEqual([]);
    expect(db.identities([0, 1, 2])).toEqual(before);
    expect(db.stops).toEqual([]);
    await db.expectData([0, 1, 2]);
    // Only the new controller records the accepted spec.
    for (const { word } of unfinished)
      await namespace.kubectl('wait', word, '--for=jsonpath={.status.accepted.revision}');
    expect(unfinished.map((set) => set.identities([0, 1]))).toEqual(halfway);
    expect(unfinished.map(({ stops }) => stops.length)).toEqual([1, 1]);
    expect(namespace.podNames().filter((name) => name.startsWith('stopped-'))).toEqual([]);
    expect(stopped?.stops.length ?? 2).toBe(2);
    if (keepsClaims) expect(claimVersions(stage, claims)).toEqual(versions);
    if (!stopped) return;
    await stopped.apply({ spec: { stopped: false } });
    await namespace.until('both members have got the edit', () => stopped.stops.length === 4);
    await stopped.running([0, 1]);
    await stopped.expectData([0, 1]);
  },
});

/** The last build of version 0.1.0, whose PVCs lack annotations that were added later. */
export const controllerUpgradeScenario = upgradeFrom('controller-upgrade', '870d102d');

/** The last release without `stopped`, and in which no edit of a claim template reached a PVC. */
export const releaseUpgradeScenario = upgradeFrom('release-upgrade', 'ab5a3c658', {
  keepsClaims: true,
});

/** The last release that took a pod without a node for broken. */
export const stoppedUpgradeScenario = upgradeFrom('stopped-upgrade', '549c6470e', {
  keepsClaims: true,
  hasStops: true,
});

/** The last release whose pods did not say that they were held back. */
export const heldBackUpgradeScenario = upgradeFrom('held-back-upgrade', '8ea5662fe', {
  keepsClaims: true,
  hasStops: true,
});

/** The last release in which a further edit made a hold endless. */
export const endlessHoldUpgradeScenario = upgradeFrom('endless-hold-upgrade', 'a11533053', {
  keepsClaims: true,
  hasStops: true,
});
