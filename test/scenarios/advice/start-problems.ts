// Pods that cannot start, now or the next time, for a cause that their own state does not show.
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../backups.ts';
import { ON_POOL, onNode } from '../profiles.ts';
import type { Stage } from '../scenario.ts';
import { restart, STS, type Problem } from './situation.ts';
import { askWhy } from './user.ts';
import { createClass } from './volume-problems.ts';

const lastNode = ({ cluster }: Stage) => cluster.nodes.at(-1);

const nodeName: Problem = {
  name: 'node-name',
  profiles: ['plain', 'hardened'],
  reasons: ['SchedulerSkipped'],
  says: [/replace nodeName with nodeSelector: \{kubernetes.io\/hostname: /],
  async cause(stage) {
    const pod = { tolerations: ON_POOL.tolerations, nodeName: lastNode(stage) };
    await stage.db.apply({ ...STS, spec: { replicas: 1 }, pod });
  },
  byHand: (stage) => stage.db.apply({ pod: onNode(lastNode(stage)) }),
  async solved(stage) {
    await stage.db.running([0]);
    expect(stage.db.pod(0)?.spec?.nodeName).toBe(lastNode(stage));
  },
};

const auth = (key: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'auth' },
  stringData: { [key]: 'seven' },
});

async function startWithSecret({ db, namespace }: Stage) {
  await namespace.apply([auth('password')]);
  const env = [
    { name: 'WORD', valueFrom: { secretKeyRef: { name: 'auth', key: 'password' } } },
    { name: 'MORE', valueFrom: { secretKeyRef: { name: 'absent', key: 'a', optional: true } } },
  ];
  await db.start(1, { ...STS, container: { env } });
}

async function startsAgain(stage: Stage) {
  await restart(stage, 0);
  expect(await stage.db.shell(0, 'echo $WORD')).toBe('seven');
}

const deletedSecret: Problem = {
  name: 'deleted-secret',
  reasons: ['NextStartFails'],
  says: [/^(?![^]*absent)[^]*Secret auth does not exist/],
  images: ['node'],
  async cause(stage) {
    const { db, namespace, directory } = stage;
    await startWithSecret(stage);
    await namespace.ordinal('backup', join(directory, 'SOURCE'), db.word, ...TIMEOUT);
    await namespace.kubectl('delete', 'secret/auth');
  },
  solved: startsAgain,
};

const renamedKey: Problem = {
  name: 'renamed-key',
  reasons: ['NextStartFails'],
  says: [/Secret auth lacks the key password/],
  async cause(stage) {
    await startWithSecret(stage);
    await stage.namespace.kubectl('delete', 'secret/auth');
    await stage.namespace.apply([auth('other')]);
  },
  byHand: ({ namespace }) => namespace.apply([auth('password')]),
  solved: startsAgain,
};

function dumpJob({ cluster }: Stage, placement: object) {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const command = ['cat', '/data/files/id'];
  const spec = {
    restartPolicy: 'Never',
    containers: [{ name: 'dump', image: cluster.shellImage, command, volumeMounts }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    ...placement,
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'dump' },
    spec: { template: { spec } },
  };
}

const affinities = new WeakMap<Stage, object>();

const jobOnOtherNode: Problem = {
  name: 'job-on-other-node',
  about: 'job/dump',
  reasons: ['PreparationFails'],
  says: [/podAffinity/],
  async cause(stage) {
    const isReal = stage.cluster.kind === 'real';
    if (!isReal) await createClass(stage, { parameters: { type: 'cloud' } });
    const claims = { data: { storageClassName: isReal ? 'cloud' : stage.namespace.name } };
    await stage.db.start(1, { ...STS, claims, pod: onNode(lastNode(stage)) });
    // The Job tolerates no taint of the pool, so it lands on the first node.
    await stage.namespace.apply([dumpJob(stage, {})]);
  },
  async byHand(stage) {
    const { text } = await askWhy(stage, 'job/dump');
    affinities.set(stage, JSON.parse(/affinity: (\{.*\})/.exec(text)?.[1] ?? '') as object);
  },
  async next(stage) {
    const placement = { tolerations: ON_POOL.tolerations, affinity: affinities.get(stage) };
    await stage.namespace.apply([dumpJob(stage, placement)]);
  },
  async solved({ db, namespace }) {
    await namespace.kubectl('wait', 'job/dump', '--for=condition=Complete', '--timeout=120s');
    expect(await namespace.kubectl('logs', 'job/dump')).toContain(
      await db.shell(0, 'cat /data/files/id'),
    );
  },
};

export const startProblems = [nodeName, deletedSecret, renamedKey, jobOnOtherNode];
