// The three recoveries of docs/guides/restore.md. Each restore is killed midway and repeated.
import { expect } from 'vitest';
import { jobs } from '../../src/core/api/other-resources.ts';
import { follow } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { TIMEOUT } from './backups.ts';
import type { Api } from './cluster.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';

/** An application with three members. */
export interface Recoverable {
  readonly namespace: TestNamespace;
  readonly location: string;
  /** `oset/db`. */
  readonly word: string;
  /** The name of its set. */
  readonly name: string;
  /** Changes the data for the worse, in all members. */
  damage(): Promise<void>;
  /** Waits until all members are ready, and each has the data of the backup. */
  expectBackedUp(): Promise<void>;
}

/** Kills the restore as soon as it has reached a state, and runs it again. Returns its output. */
export const restoreTwice: typeof killAndRepeat = (...args) =>
  counted('a killed restore', () => killAndRepeat(...args));

async function killAndRepeat(
  app: Pick<Recoverable, 'namespace' | 'location' | 'word'> & {
    readonly api?: Api;
    /** Runs while the killed command's helper pods are still there. */
    readonly meanwhile?: () => Promise<void>;
  },
  options: string[],
  isMidway: () => boolean,
) {
  const { namespace, location, word, api: user = namespace.cluster.api } = app;
  const args = ['restore', location, word, ...options, ...TIMEOUT];
  const env = user.variablesFor(args);
  const first = follow([...ordinalWords, ...args, '-n', namespace.name], env);
  try {
    await namespace.until('the restore is midway', isMidway).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${first.output()}`);
    });
  } finally {
    await first.stop();
  }
  await app.meanwhile?.();
  await expireJobs(namespace);
  return await user.ordinal([...args, '-n', namespace.name]);
}

/** Those of a killed command would expire by themselves within a minute. */
export async function expireJobs(namespace: TestNamespace): Promise<void> {
  const api = namespace.client.resource(jobs);
  for (const { metadata } of (await api.list({ namespace: namespace.name })).items) {
    const name = { namespace: namespace.name, name: metadata.name ?? '' };
    await api
      .patch(name, { type: 'merge', body: { spec: { activeDeadlineSeconds: 1 } } })
      .catch(() => {});
  }
}

const annotationOf = ({ namespace, name }: Recoverable, ordinal: number, key: string) =>
  namespace.claim(`data-${name}-${ordinal}`)?.metadata.annotations?.[`ordinal.dev/${key}`];

export async function recoverDeletedRows(app: Recoverable): Promise<void> {
  const { namespace, location, word, name } = app;
  await app.damage();
  await expect(namespace.ordinal('restore', location, word)).rejects.toThrow('--in-place');
  const isMarked = () =>
    !!namespace.pod(`${name}-2`)?.metadata.annotations?.['ordinal.dev/filled-from'];
  expect(await restoreTwice(app, ['--in-place'], isMarked)).toContain(`the data of ${name}-0, `);
  await app.expectBackedUp();
  expect(await namespace.ordinal('backup', 'list', location)).toContain('replaced data');
}

/** The member's volume is tied to a node that no longer exists. The node itself has to stay. */
async function loseVolume({ namespace, name }: Recoverable, ordinal: number): Promise<void> {
  const claim = `data-${name}-${ordinal}`;
  const { api } = namespace.cluster;
  const volume = namespace.claim(claim)?.spec?.volumeName ?? '';
  const stored = JSON.parse(await api.kubectl(['get', 'pv', volume, '-o', 'json'])) as {
    spec: object;
  };
  const onLostNode = { key: 'kubernetes.io/hostname', operator: 'In', values: ['lost'] };
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [onLostNode] }] } };
  const spec = { ...stored.spec, nodeAffinity, persistentVolumeReclaimPolicy: 'Retain' };
  await api.kubectl([
    'patch',
    'pv',
    volume,
    '-p',
    '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}',
  ]);
  await api.kubectl(['delete', 'pv', volume, '--wait=false']);
  await namespace.until('the volume is gone', async () => {
    await api
      .kubectl(['patch', 'pv', volume, '-p', '{"metadata":{"finalizers":null}}'])
      .catch(() => {});
    return (await api.kubectl(['get', 'pv', volume, '--ignore-not-found'])) === '';
  });
  await api.apply([
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: volume }, spec },
  ]);
  await namespace.deletePod(`${name}-${ordinal}`);
  await namespace.until('the member cannot be scheduled', () => {
    const { conditions = [] } = namespace.pod(`${name}-${ordinal}`)?.status ?? {};
    const isRefused = conditions.some(({ reason }) => reason === 'Unschedulable');
    return isRefused && namespace.claim(claim)?.status?.phase === 'Bound';
  });
}

export async function recoverLostVolume(app: Recoverable, ordinal = 1): Promise<void> {
  const { namespace, name } = app;
  await loseVolume(app, ordinal);
  const why = await namespace.cluster.api.tryOrdinal(['why', `oset/${name}`, '-n', namespace.name]);
  expect(why.stdout).toMatch(
    new RegExp(` restore SOURCE .* --ordinal ${ordinal}\n.*apps.ordinal.dev/replace=true`, 's'),
  );
  await restoreTwice(
    app,
    [`--ordinal=${ordinal}`],
    () => !!annotationOf(app, ordinal, 'restoring'),
  );
  await app.expectBackedUp();
}

/** `request` is absent for a set with `memberReplacement`. */
export async function replaceLostMember(app: Recoverable, request?: 'annotate'): Promise<void> {
  const { namespace, name } = app;
  const uidOf = () => namespace.claim(`data-${name}-2`)?.metadata.uid;
  const before = uidOf();
  await loseVolume(app, 2);
  if (request)
    await namespace.kubectl(request, `pvc/data-${name}-2`, 'apps.ordinal.dev/replace=true');
  await namespace.until('the member has a new PVC', () => ![before, undefined].includes(uidOf()));
}

export async function recoverNamespace(app: Recoverable): Promise<void> {
  const { namespace } = app;
  const { api } = namespace.cluster;
  const labels = () =>
    api.kubectl(['get', 'namespace', namespace.name, '-o', 'jsonpath={.metadata.labels}']);
  const before = await labels();
  const hasQuota = (await namespace.kubectl('get', 'resourcequotas', '-o', 'name')) !== '';
  await api.kubectl(['delete', 'namespace', namespace.name, '--timeout=180s']);
  const output = await restoreTwice(app, [], () => !!annotationOf(app, 0, 'restoring'));
  expect(output.includes('ResourceQuota/quota')).toBe(hasQuota);
  expect(await labels()).toBe(before);
  await app.expectBackedUp();
}

const ALL = [0, 1, 2];

export const recoveryScenarios: readonly Scenario[] = [
  {
    name: 'restore-in-place',
    alsoWithRestic: true,
    alsoWithoutController: true,
    profiles: ['placed'],
    images: ['node'],
    async run({ db, namespace, location }) {
      await db.start(3);
      await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
      const saved = db.copyIn(namespace);
      const expectBackedUp = () => db.running(ALL).then(() => saved.expectData(ALL));
      const damage = () => db.writeData(ALL);
      await recoverDeletedRows({
        namespace,
        location,
        word: db.word,
        name: 'db',
        damage,
        expectBackedUp,
      });

      // The data that a restore has replaced can be brought back.
      await damage();
      const output = await namespace.ordinal(
        'restore',
        location,
        db.word,
        '--in-place',
        ...TIMEOUT,
      );
      await expectBackedUp();
      const undo = /To undo this restore, run:\n.* (restore .*)/.exec(output)![1]!;
      await namespace.ordinal(...undo.split(' '), '--discard-previous', ...TIMEOUT);
      await db.expectData(ALL);
    },
  },
  {
    name: 'lost-volume',
    alsoWithRestic: true,
    profiles: ['hardened'],
    rows: ['Replace a member whose volume is lost'],
    images: ['node'],
    needsRealCluster: true,
    async run({ cluster, db, namespace, location }) {
      await db.start(3, { claims: { data: { storageClassName: cluster.localClass } } });
      await namespace.ordinal('backup', location, db.word, '--without-snapshots', ...TIMEOUT);
      const expectBackedUp = () => db.running(ALL).then(() => db.expectData(ALL));
      const app = {
        namespace,
        location,
        word: db.word,
        name: 'db',
        damage: () => db.writeData(ALL),
        expectBackedUp,
      };
      await recoverLostVolume(app);

      await db.apply({ spec: { memberReplacement: { afterSeconds: 5 } } });
      await replaceLostMember(app);
      await db.running(ALL);
      await db.expectData([0, 1]);
      await db.shell(2, 'test ! -e /data/files');
    },
  },
];
