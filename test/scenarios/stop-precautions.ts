// The precautions before a stop, with a real API server and real databases.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { isSet } from '../../src/core/api/ordinal/any-set.ts';
import { operationContextOf } from '../../src/core/volume-copy/operation-context.ts';
import { memberOf } from '../../src/core/volume-copy/plan/member.ts';
import { readNextPodFacts } from '../../src/tools/stops/read-next-pod.ts';
import { manifestsOf, SOUND_SETS } from '../sound/sound-sets.ts';
import { paste, untilWhy } from './advice/user.ts';
import { TIMEOUT } from './backups.ts';
import { Api } from './cluster.ts';
import { moreRows, placedExample, primaryOf, writerPod } from './postgresql.ts';
import { hardening } from './profiles.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning, TestNamespace } from './test-namespace.ts';
import { withMemory } from './test-set.ts';

/** A client that has only the permissions of a printed schedule with downtime. */
async function clientOfSchedule({ cluster, namespace, directory, afterwards }: Stage) {
  const words = ['integration', 'backup', 'pvc/unused', 'sts/db', '--image=unused'];
  const printed = await namespace.ordinal(...words, '--without-snapshots');
  const permissions = parseAllDocuments(printed)
    .map((document) => document.toJS())
    .filter((object) => /Role|ServiceAccount/.test(object?.kind))
    .filter(({ metadata }) => [undefined, namespace.name].includes(metadata.namespace));
  await cluster.api.apply(permissions);
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: permissions });
  afterwards(() => cluster.api.kubectl(['delete', '-f', '-', '--ignore-not-found'], list));
  const config = parse(readFileSync(cluster.api.kubeconfig, 'utf8'));
  const token = (await namespace.kubectl('create', 'token', 'db-backup')).trim();
  for (const user of config.users) user.user = { token };
  const kubeconfig = join(directory, 'kubeconfig');
  writeFileSync(kubeconfig, JSON.stringify(config));
  return new Api(kubeconfig).client;
}

/** Its pod never runs, because only the API server is asked. */
function guardedSet(name: string, { profile }: TestNamespace) {
  const objects = manifestsOf(name).filter(
    (object) =>
      object.kind === 'ServiceAccount' || (isSet(object) && object.metadata.name === 'db'),
  );
  const set = objects.find(isSet)!;
  const pod = set.spec!.template.spec!;
  const { pod: ofPod, container } = hardening(profile);
  Object.assign(set.spec!, { replicas: 1 });
  Object.assign(pod, ofPod, { schedulingGates: [{ name: 'test/never' }] });
  for (const one of [...pod.containers, ...(pod.initContainers ?? [])])
    Object.assign(one, container, withMemory('64Mi'));
  // Pod Security forbids these in any pod.
  for (const volume of pod.volumes?.filter((one) => one.nfs ?? one.hostPath) ?? [])
    Object.assign(volume, { nfs: undefined, hostPath: undefined, emptyDir: {} });
  return { objects, word: `${set.kind.toLowerCase()}/db` };
}

async function nextPods(stage: Stage): Promise<void> {
  const { namespace } = stage;
  const client = await clientOfSchedule(stage);
  const spec = { hard: { pods: 1 } };
  await namespace.apply([
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'one-pod' }, spec },
  ]);
  const refusalOf = async (word: string) => {
    const pod = await namespace.until('the pod exists', () => namespace.pod('db-0'));
    const set = JSON.parse(await namespace.kubectl('get', word, '-o=json'));
    const running = { set, member: { ...memberOf(set, 0), pod }, claims: [] };
    return (await readNextPodFacts(client, running, operationContextOf({}))).refusal;
  };
  const remove = async (word: string) => {
    await namespace.kubectl('delete', word, '--wait=false');
    await namespace.kubectl('delete', 'pod,pvc', '--all');
    await namespace.until('the pod is gone', () => !namespace.pod('db-0'));
  };
  for (const name of SOUND_SETS) {
    const { objects, word } = guardedSet(name, namespace);
    await namespace.apply(objects);
    expect(await refusalOf(word), name).toBeUndefined();
    await remove(word);
  }
  const { objects, word } = guardedSet('pg-latest-cached', namespace);
  await namespace.apply(objects);
  await refusalOf(word);
  const objectsWith = (cause: string) =>
    namespace.until(`the server objects with ${cause}`, async () =>
      (await refusalOf(word))?.includes(cause),
    );
  await namespace.kubectl('patch', 'quota/one-pod', '-p', '{"spec":{"hard":{"pods":0}}}');
  await objectsWith('exceeded quota');
  await namespace.kubectl('delete', 'serviceaccount/db');
  await objectsWith('serviceaccount "db" not found');
}

const REDIS = `
apiVersion: v1
kind: Service
metadata: { name: cache }
spec: { selector: { app: cache }, ports: [{ port: 6379 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: cache }
spec:
  serviceName: cache
  selector: { matchLabels: { app: cache } }
  template:
    metadata: { labels: { app: cache } }
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: main
          image: redis:7
          command: [sh, -c, 'redis-server --dir /data --save 3600 1 --protected-mode no; echo ended']
          readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 1 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 64Mi } } }`;

/** It prints each value of the counter that was acknowledged. */
function counterPod() {
  const script = 'while :; do timeout 5 redis-cli -e -h cache incr n 2>/dev/null; sleep 0.05; done';
  const containers = [{ name: 'main', image: 'redis:7', command: ['sh', '-c', script] }];
  const spec = { containers, terminationGracePeriodSeconds: 0 };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'counter' }, spec };
}

type Move = (set: string, ...options: string[]) => Promise<unknown>;

async function moveRedis(here: TestNamespace, there: TestNamespace, move: Move) {
  await here.cluster.api.apply(REDIS, '-n', here.name);
  for (const [from, to, options] of [
    [here, there, []],
    [there, here, ['--back']],
  ] as const) {
    const counted = async () =>
      Math.max(0, ...((await from.kubectl('logs', 'counter')).match(/^\d+$/gm) ?? []).map(Number));
    await from.apply([counterPod()]);
    await from.until('the client runs', () => isRunning(from.pod('counter')));
    await from.until('the client writes', async () => (await counted()) > 0);
    await move('sts/cache', ...options);
    const stored = Number(await to.shell('cache-0', 'redis-cli -e get n'));
    expect(stored, 'the acknowledged writes').toBeGreaterThanOrEqual(await counted());
    process.stdout.write(`ok Redis has all ${await counted()} acknowledged writes\n`);
    await from.kubectl('delete', 'pod/counter');
  }
}

/** The first member to start lags, so only Patroni's record keeps it from being promoted. */
async function letFirstMemberLag(namespace: TestNamespace): Promise<void> {
  const record = async () =>
    await namespace.kubectl('get', 'cm/postgresql-sync', '-o=jsonpath={.metadata.annotations}');
  await namespace.until('the other member leads', async () => {
    if ((await primaryOf(namespace)) === 'postgresql-1') return true;
    const switchover = 'patronictl -c /config/patroni.yaml switchover --force';
    await namespace.shell('postgresql-0', switchover, 'postgresql').catch(() => {});
    return false;
  });
  await namespace.until('the first member follows', async () =>
    (await record()).includes('postgresql-0'),
  );
  const receiver = "psql -h /tmp -U postgres -Atc 'select pid from pg_stat_wal_receiver'";
  await namespace.shell('postgresql-0', `kill -STOP "$(${receiver})"`, 'postgresql');
  await namespace.until('it is struck from the record', async () => {
    return !(await record()).includes('postgresql-0');
  });
}

async function movePatroni(here: TestNamespace, there: TestNamespace, move: Move) {
  const { objects, image } = placedExample(here);
  await here.apply(twoMembersOf(objects));
  const acknowledged: string[] = [];
  for (const [from, to, options] of [
    [here, there, []],
    [there, here, ['--back']],
  ] as const) {
    const first = `id=${acknowledged.length > 0 ? 1_000_000 : 1}`;
    await from.apply([JSON.parse(JSON.stringify(writerPod(from, image)).replace('id=1', first))]);
    await from.until('both members run', () => isRunning(from.pod('postgresql-1')));
    await from.until('the client runs', () => isRunning(from.pod('writer')));
    await letFirstMemberLag(from);
    await moreRows(from);
    await move('sts/postgresql', '--at-once', ...options);
    acknowledged.push(...((await from.kubectl('logs', 'writer')).match(/^\d+$/gm) ?? []));
    const rows = await to.shell(
      await primaryOf(to),
      "psql -h /tmp -U postgres -Atc 'select id from ledger'",
      'postgresql',
    );
    expect(acknowledged.filter((id) => !rows.split('\n').includes(id))).toEqual([]);
    process.stdout.write(`ok Patroni has all ${acknowledged.length} acknowledged rows\n`);
    await from.kubectl('delete', 'pod/writer');
  }
}

/** After a reinstallation, Patroni's records say that the database exists. */
async function reinstallPatroni(stage: Stage): Promise<void> {
  const { namespace } = stage;
  await namespace.kubectl('delete', 'sts/postgresql', '--cascade=foreground');
  await namespace.kubectl('delete', 'pvc/data-postgresql-0', 'pvc/data-postgresql-1');
  await namespace.apply(twoMembersOf(placedExample(namespace).objects));
  const isMeant = ({ reason }: { reason: string }) => reason === 'RecordsOutlivedData';
  const { reasons } = await untilWhy(stage, 'sts/postgresql', [
    'why names the records',
    (answer) => answer.reasons.some(isMeant),
  ]);
  await paste(stage, reasons.find(isMeant)?.opens.at(-1)?.commands ?? []);
  await namespace.kubectl('rollout', 'status', 'sts/postgresql', '--timeout=3m');
}

/** The example as a StatefulSet, whose primary soon notices a standby that does not answer. */
function twoMembersOf(objects: readonly { kind: string; spec?: unknown }[]) {
  const text = JSON.stringify(objects)
    .replace('synchronous_mode_strict: true', 'synchronous_mode_strict: false')
    .replace('use_pg_rewind: true', 'parameters: { wal_sender_timeout: 8s }');
  return (JSON.parse(text) as typeof objects).map((object) => {
    if (object.kind !== 'OrdinalSet') return object;
    const { selector, template, volumeClaimTemplates } = Object(object.spec);
    const spec = { replicas: 2, serviceName: '', selector, template, volumeClaimTemplates };
    return { ...object, apiVersion: 'apps/v1', kind: 'StatefulSet', spec };
  });
}

async function moveDatabases(stage: Stage): Promise<void> {
  const { namespace, directory, secondCluster } = stage;
  const second = await secondCluster();
  await second.loadImages(IMAGES);
  const there = new TestNamespace(second, namespace.name, namespace);
  await there.create();
  const kubeconfig = join(directory, 'kubeconfig');
  copyFileSync(second.api.kubeconfig, kubeconfig);
  await new Api(kubeconfig).kubectl(['config', 'rename-context', second.context, 'second']);
  const target = ['--to', 'second', '--other-kubeconfig', kubeconfig];
  const move: Move = (set, ...options) =>
    namespace.ordinal('move', set, ...target, ...TIMEOUT, ...options);
  try {
    await moveRedis(namespace, there, move);
    await movePatroni(namespace, there, move);
    await reinstallPatroni(stage);
  } finally {
    await there.delete();
  }
}

const IMAGES = ['node', 'stock-redis', 'postgresql'];

export const precautionScenarios: Scenario[] = [
  {
    name: 'next-pods',
    profiles: ['hardened'],
    needsRealCluster: true,
    run: (stage) => withoutLedger(() => nextPods(stage)),
  },
  {
    name: 'moved-databases',
    profiles: ['plain'],
    runsAlone: true,
    needsRealCluster: true,
    withoutController: true,
    timeoutMs: 1_800_000,
    images: IMAGES,
    run: (stage) => withoutLedger(() => moveDatabases(stage)),
  },
];
