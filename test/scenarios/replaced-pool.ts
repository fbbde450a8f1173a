// The node pool of a real etcd is replaced. An OrdinalSet regains its quorum soon after a
// StatefulSet beside it does (OS-342), and a broken image alone does not cost it the quorum.
import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import { until } from '../e2e/support/until.ts';
import { ON_POOL } from './profiles.ts';
import type { Scenario, Stage } from './scenario.ts';
import { ETCD_CONTAINER } from './sequences/etcd.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { headlessService, sized, TestSet } from './test-set.ts';

const LATER_MS_MAX = 180_000;
/** Longer than the progress deadline, and than every wait before it. */
const WITHOUT_NODES_MS = 150_000;
/** Longer than a member must be down to count as broken. */
const PAST_BROKEN_MS = 50_000;
const MEMBERS = [0, 1, 2];

/** Each set has pools of its own, so that other scenarios can share the nodes. */
class Etcd {
  readonly db: TestSet;
  readonly #stage: Stage;
  readonly #label: string;

  constructor(stage: Stage, namespace: TestNamespace) {
    this.db = new TestSet(namespace);
    this.#stage = stage;
    this.#label = `${namespace.name}.example.com/pool`;
  }

  async start(kind: 'OrdinalSet' | 'StatefulSet', container: object = {}): Promise<this> {
    const { db } = this;
    const service = headlessService('db');
    await db.namespace.apply([
      { ...service, spec: { ...service.spec, publishNotReadyAddresses: true } },
    ]);
    this.#stage.afterwards(() => this.setPool(undefined));
    await this.setPool('old');
    await db.apply({
      kind,
      spec: { replicas: 3, ...(kind === 'OrdinalSet' && { minAvailable: 'Majority' }) },
      pod: this.#placement('old'),
      container: { ...ETCD_CONTAINER, ...container },
      claims: { data: { ...sized('300Mi'), storageClassName: this.#stage.cluster.localClass } },
    });
    await db.running(MEMBERS);
    await db.shell(0, 'etcdctl put order apples');
    return this;
  }

  #placement(pool: string) {
    const term = {
      topologyKey: 'kubernetes.io/hostname',
      labelSelector: { matchLabels: { app: 'db' } },
    };
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
    return { ...ON_POOL, nodeSelector: { [this.#label]: pool }, affinity: { podAntiAffinity } };
  }

  setPool(pool: string | undefined, nodes = '--all'): Promise<string> {
    const change = pool === undefined ? `${this.#label}-` : `${this.#label}=${pool}`;
    return this.#stage.cluster.api.kubectl(['label', 'nodes', nodes, '--overwrite', change]);
  }

  selectNewPool = () => this.db.apply({ pod: this.#placement('new') });

  setStopped(stopped: boolean): Promise<void> {
    const spec = this.db.word.startsWith('oset') ? { stopped } : { replicas: stopped ? 0 : 3 };
    return this.db.apply({ spec });
  }

  /** Returns the time at which two members were ready. They must still have the key. */
  async untilQuorum(): Promise<number> {
    const { db } = this;
    const ready = () => MEMBERS.filter((ordinal) => isRunning(db.pod(ordinal)));
    await until('two members are ready', () => ready().length >= 2, { seconds: 600 });
    const atMs = Date.now();
    const read = () => db.shell(ready()[0]!, 'etcdctl get order --print-value-only');
    const hasKey = async () => (await read().catch(String)).includes('apples');
    await until('etcd returns the key', hasKey, { seconds: 60 });
    return atMs;
  }
}

/** Tells the story to both kinds at once. It ends with the last step of the user. */
const besideStatefulSet = (
  name: string,
  container: object,
  story: (etcd: Etcd) => Promise<void>,
) => ({
  name,
  async run(stage: Stage) {
    const other = await stage.otherNamespace();
    const sets = await Promise.all([
      new Etcd(stage, stage.namespace).start('OrdinalSet', container),
      new Etcd(stage, other).start('StatefulSet', container),
    ]);
    const [oursMs, twinMs] = await Promise.all(
      sets.map(async (etcd) => {
        await story(etcd);
        const beganMs = Date.now();
        return (await etcd.untilQuorum()) - beganMs;
      }),
    );
    process.stdout.write(
      `${name}: the OrdinalSet took ${oursMs} ms, the StatefulSet ${twinMs} ms\n`,
    );
    expect(oursMs! - twinMs!).toBeLessThanOrEqual(LATER_MS_MAX);
  },
});

async function loseNodeOfFirstMember(etcd: Etcd): Promise<void> {
  const { db } = etcd;
  const lacking = db.pod(2)!.spec!.nodeName;
  await etcd.selectNewPool();
  await db.namespace.until('db-2 waits for a node', () => db.pod(2)?.status?.phase === 'Pending');
  await etcd.setPool(undefined);
  await db.namespace.kubectl('delete', 'pod', 'db-0', 'db-1');
  await db.namespace.until(
    'no member is ready',
    () => !isRunning(db.pod(0)) && !isRunning(db.pod(1)),
  );
  await etcd.setPool('new', `--selector=kubernetes.io/hostname!=${lacking}`);
}

/** The old pods are held back before the second edit. */
async function restartDuringOutage(etcd: Etcd): Promise<void> {
  const { db } = etcd;
  await loseNodeOfFirstMember(etcd);
  await db.namespace.until('the lost pods are back', () => db.pod(0) && db.pod(1));
  await db.apply({ version: '2' });
}

/** The scale-down waits for the member that is down, so that the other two keep their quorum. */
async function scaleDownBesideLostMember(stage: Stage): Promise<void> {
  const etcd = await new Etcd(stage, stage.namespace).start('OrdinalSet');
  const { db } = etcd;
  await db.progress('Complete');
  await etcd.setPool(undefined);
  await db.namespace.kubectl('delete', 'pod', 'db-0');
  await db.namespace.until('db-0 waits for a node', () => db.pod(0)?.status?.phase === 'Pending');
  const others = db.identities([1, 2]);
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
  await db.apply({ spec: { replicas: 2, persistentVolumeClaimRetentionPolicy } });
  await setTimeout(PAST_BROKEN_MS);
  expect(db.identities([1, 2])).toEqual(others);
  expect(await db.shell(1, 'etcdctl put order apples')).toContain('OK');
  await etcd.setPool('old');
  await db.running([0, 1]);
  await etcd.untilQuorum();
}

async function editWhileStopped(etcd: Etcd): Promise<void> {
  await etcd.setStopped(true);
  await etcd.db.running([]);
  await etcd.setPool('new');
  await etcd.selectNewPool();
  await etcd.setStopped(false);
}

async function brokenImageAlone(stage: Stage): Promise<void> {
  const etcd = await new Etcd(stage, stage.namespace).start('OrdinalSet');
  const { db } = etcd;
  await db.progress('Complete');
  await etcd.setStopped(true);
  await db.running([]);
  await etcd.setPool(undefined);
  await db.apply({ version: 'broken', spec: { progressDeadlineSeconds: 40 } });
  await etcd.setStopped(false);
  await setTimeout(WITHOUT_NODES_MS);
  await etcd.setPool('old');
  await etcd.untilQuorum();
  await db.progress('ProgressDeadlineExceeded');
  const versionOf = (ordinal: number) => db.pod(ordinal)?.spec?.containers[0]?.env?.[0]?.value;
  expect(MEMBERS.filter((ordinal) => versionOf(ordinal) === '1').length).toBeGreaterThanOrEqual(2);
  await etcd.untilQuorum();
}

/** With the default period and threshold, it ends a member that lacks a quorum for 30 s. */
const livenessProbe = { httpGet: { path: '/health', port: 2379 }, timeoutSeconds: 3 };

export const replacedPoolScenarios = [
  besideStatefulSet('pool-lacks-node', {}, loseNodeOfFirstMember),
  besideStatefulSet('pool-replaced-while-stopped', { livenessProbe }, editWhileStopped),
  besideStatefulSet('pool-lacks-node-after-restart', {}, restartDuringOutage),
  { name: 'scale-down-beside-lost-member', run: scaleDownBesideLostMember },
  { name: 'pool-late-with-broken-image', run: brokenImageAlone },
].map((scenario): Scenario => ({
  ...scenario,
  profiles: ['hardened'],
  needsRealCluster: true,
  images: ['etcd'],
}));
