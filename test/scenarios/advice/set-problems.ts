// Problems of a set's rollout, its spec and its pods.
import { expect } from 'vitest';
import { ON_POOL } from '../profiles.ts';
import type { Stage } from '../scenario.ts';
import { manifestOf } from '../test-set.ts';
import { holdProblems } from './hold-problems.ts';
import { rotationProblems } from './rotation-problems.ts';
import {
  breakUpdate,
  IN_ORDER,
  PARTITION,
  STS,
  updateOnDelete,
  type Problem,
} from './situation.ts';

export const allRun =
  (version: string) =>
  async ({ db }: Stage) => {
    await db.running(db.written);
    expect(new Set(await db.versions(db.written))).toEqual(new Set([version]));
  };

const threeRun = ({ db }: Stage) => db.running([0, 1, 2]);
export const HELD = ['--type=merge', '-p', '{"metadata":{"finalizers":["example.com/hold"]}}'];
const VERSION_2_TO_3 = 's/value: "2"/value: "3"/';
const REFUSES_2 = { verify: { command: ['sh', '-c', 'test $VERSION != 2'] } };

/** A pod that nothing controls, with these labels. */
function strayPod({ namespace }: Stage, name: string) {
  const { spec } = manifestOf(namespace, 'db', { claims: {} }).spec.template;
  return namespace.apply([{ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }]);
}

const rollouts: readonly Problem[] = [
  {
    name: 'stuck-rollout',
    isQuick: true,
    reasons: ['StuckRollout'],
    async cause(stage) {
      await stage.db.start(2, { ...STS, spec: IN_ORDER });
      await breakUpdate(stage, 1);
      await stage.db.apply({ version: '3', container: {} });
    },
    solved: allRun('3'),
  },
  ...(['StatefulSet', 'OrdinalSet'] as const).map((kind): Problem => ({
    name: `undo-${kind.toLowerCase()}`,
    reasons: ['ProbeFails'],
    says: [/roll back/],
    declines: /outage|the strategy/,
    async cause(stage) {
      await stage.db.start(2, { kind, spec: IN_ORDER });
      await stage.db.settled([0, 1]);
      await breakUpdate(stage, 1);
    },
    solved: allRun('1'),
  })),
  ...rotationProblems,
  ...holdProblems,
  {
    name: 'partition',
    reasons: ['Partition'],
    async cause({ db, namespace }) {
      await db.start(2, { ...STS, spec: PARTITION });
      await db.apply({ version: '2' });
      await namespace.until('db-1 is updated', () => db.stops.length > 0);
      await db.running([0, 1]);
    },
    solved: allRun('2'),
  },
  {
    name: 'paused',
    reasons: ['Paused'],
    cause: async ({ db }) => (await db.start(2)).apply({ version: '2', spec: { paused: true } }),
    solved: allRun('2'),
  },
  {
    name: 'on-delete',
    reasons: ['OnDelete'],
    async cause({ db }) {
      // A member that starts slowly is still down when the user asks again.
      const container = { readinessProbe: { exec: { command: ['true'] }, initialDelaySeconds: 6 } };
      await db.start(2, { ...STS, container, spec: { updateStrategy: { type: 'OnDelete' } } });
      await db.apply({ version: '2' });
    },
    repeats: true,
    solved: allRun('2'),
  },
  {
    name: 'partition-after-on-delete',
    reasons: ['RevertsOnRestart'],
    async cause(stage) {
      await updateOnDelete(stage);
      await stage.db.apply({ version: '3', spec: PARTITION });
      await stage.namespace.until('db-1 is updated', () => stage.db.stops.length === 3);
      await stage.db.running([0, 1]);
    },
    solved: allRun('3'),
  },
  {
    name: 'new-claim-template',
    reasons: ['FailedUpdate'],
    async cause({ db, namespace }) {
      await db.start(2, { ...STS, spec: IN_ORDER });
      await namespace.kubectl('delete', db.word, '--cascade=orphan');
      await db.apply({ claims: { data: {}, wal: {} } });
    },
    declines: /adopt/,
    repeats: true,
    solved: ({ db }) =>
      Promise.all([0, 1].map((one) => db.shell(one, 'grep " /wal " /proc/mounts'))),
  },
  {
    name: 'new-claim-template-adopt',
    reasons: ['FailedUpdate'],
    async cause({ db, namespace }) {
      await db.start(2, STS);
      await namespace.kubectl('delete', db.word, '--cascade=orphan');
      await db.apply({ claims: { data: {}, wal: {} } });
    },
    about: 'pod/db-0',
    declines: /^delete/,
    async solved({ db }) {
      // A pod whose turn has just come waits for nothing, although it is not replaced yet.
      await db.progress('Complete');
      await Promise.all([0, 1].map((one) => db.shell(one, 'grep " /wal " /proc/mounts')));
    },
  },
  {
    name: 'quorum-of-all',
    reasons: ['QuorumOfAll'],
    async cause({ db }) {
      await db.start(3, { spec: { minAvailable: 3 } });
      await db.apply({ version: '2' });
    },
    async solved(stage) {
      await allRun('2')(stage);
      // A lower value would let a drain take two of the three members.
      expect(stage.namespace.set('db')?.spec?.minAvailable).toBe(2);
    },
  },
  {
    name: 'quorum-offline',
    reasons: ['QuorumOfAll'],
    async cause({ db }) {
      await db.start(3, { spec: { minAvailable: 'Majority' } });
      await db.apply({ spec: { ordinals: { offline: [2] } } });
      await db.running([0, 1]);
      await db.apply({ version: '2' });
    },
    solved: allRun('2'),
  },
  {
    name: 'offline-voter',
    reasons: ['QuorumOfAll'],
    async cause({ db }) {
      await db.start(3, { spec: { hooks: { leave: { command: ['true'] } } } });
      await db.apply({ spec: { ordinals: { offline: [2] } } });
      await db.running([0, 1]);
      await db.apply({ version: '2' });
    },
    solved: allRun('2'),
  },
  {
    name: 'verify-fails',
    reasons: ['MemberVerifies'],
    says: [/or roll back/],
    declines: /roll back/,
    async cause({ db }) {
      await (await db.start(2, { spec: { hooks: REFUSES_2 } })).progress('Complete');
      await db.apply({ version: '2' });
      await db.progress('VerifyFailed');
    },
    edit: VERSION_2_TO_3,
    solved: allRun('3'),
  },
  {
    name: 'update-undone',
    reasons: ['UpdateUndone'],
    async cause({ db, namespace }) {
      await (await db.start(1)).progress('Complete');
      const updateStrategy = { rollingUpdate: { onFailure: 'Undo' } };
      const spec = { hooks: REFUSES_2, progressDeadlineSeconds: 20, updateStrategy };
      await db.apply({ version: '2', spec });
      await db.progress('UpdateUndone');
      await namespace.until('the member is rolled back', () => db.stops.length === 2);
      await db.running([0]);
    },
    edit: VERSION_2_TO_3,
    solved: allRun('3'),
  },
  {
    name: 'hook-refused',
    reasons: ['HookRefused'],
    async cause(stage) {
      const { db, namespace } = stage;
      // Only a member that has a PVC can be started again to leave.
      const { template, volumeClaimTemplates } = db.edit({}).spec;
      const claim = { ...volumeClaimTemplates[0], metadata: { name: 'data-db-1' } };
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-1' } }];
      const metadata = { ...template.metadata, name: 'db-1' };
      await namespace.apply([
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim },
        { apiVersion: 'v1', kind: 'Pod', metadata, spec: { ...template.spec, volumes } },
      ]);
      await db.apply({
        spec: { replicas: 2, paused: true, hooks: { leave: { command: ['true'] } } },
      });
      await db.running([0, 1]);
      await db.writeData([0]);
      await db.apply({ spec: { replicas: 1 } });
    },
    solved: ({ db }) => db.running([0]),
  },
];

const specs: readonly Problem[] = [
  {
    name: 'invalid-spec',
    reasons: ['InvalidSpec'],
    async cause({ db }) {
      await db.start(2, { container: { ports: [{ containerPort: 8080 }] } });
      await db.apply({ spec: { replicas: 3 }, container: { ports: [{ containerPort: 80_800 }] } });
    },
    edit: 's/containerPort: 80800/containerPort: 8080/',
    solved: threeRun,
  },
  {
    name: 'unknown-override',
    reasons: ['UnknownFields'],
    async cause({ db }) {
      const overrides = [{ ordinals: [1], template: { spec: { hostAliasez: [] } } }];
      await db.start(2, { spec: { overrides } });
    },
    edit: 's/hostAliasez:/hostAliases:/',
  },
  {
    name: 'set-finalizer',
    reasons: ['SetTerminating'],
    async cause({ db, namespace }) {
      await db.start(1, STS);
      await namespace.kubectl('patch', db.word, ...HELD);
      await namespace.kubectl('delete', db.word, '--wait=false');
    },
    async next({ db, namespace }) {
      await namespace.kubectl('wait', '--for=delete', db.word, 'pod/db-0', '--timeout=120s');
      await db.apply({});
    },
  },
  {
    name: 'two-sets',
    reasons: ['NameTaken'],
    about: 'sts/db',
    async cause({ db, namespace }) {
      await db.start(1);
      await namespace.apply([manifestOf(namespace, 'db', { ...STS, spec: { replicas: 1 } })]);
    },
    isDeleted: true,
  },
];

const creations: readonly Problem[] = [
  {
    name: 'name-taken',
    reasons: ['NameTaken'],
    async cause(stage) {
      await stage.db.start(2, STS);
      await strayPod(stage, 'db-2');
      await stage.db.apply({ spec: { replicas: 3 } });
    },
    solved: threeRun,
  },
  {
    name: 'quota',
    reasons: ['QuotaExceeded'],
    async cause({ db, namespace }) {
      await db.start(2, STS);
      await namespace.kubectl('create', 'quota', 'small', '--hard=pods=2');
      await namespace.kubectl('wait', 'quota/small', '--for=jsonpath={.status.used.pods}=2');
      await db.apply({ spec: { replicas: 3 } });
    },
    edit: 's/pods: "2"/pods: "3"/',
    solved: threeRun,
  },
  {
    name: 'service-account',
    reasons: ['NoServiceAccount'],
    cause: async ({ db }) =>
      (await db.start(1, STS)).apply({ version: '2', pod: { serviceAccountName: 'db' } }),
    solved: allRun('2'),
  },
  {
    name: 'refused-template',
    reasons: ['CreationRefused'],
    cause: ({ db }) =>
      db.apply({ ...STS, pod: { priorityClassName: 'typo' }, spec: { replicas: 1 } }),
    byHand: ({ db }) => db.apply({ pod: {} }),
    solved: ({ db }) => db.running([0]),
  },
  {
    name: 'missing-secret',
    reasons: ['ConfigMissing'],
    async cause({ db }) {
      await db.start(1, STS);
      await db.apply({ version: '2', container: { envFrom: [{ secretRef: { name: 'login' } }] } });
    },
    declines: /roll back|after you fix/,
    solved: allRun('2'),
  },
  {
    name: 'node-label',
    reasons: ['NoNodeFits'],
    async cause({ db, namespace }) {
      const pod = { ...ON_POOL, nodeSelector: { [namespace.name]: 'yes' } };
      await db.apply({ ...STS, pod, spec: { replicas: 1 } });
    },
    declines: /after you fix/,
    solved: ({ db }) => db.running([0]),
  },
  {
    name: 'pod-finalizer',
    reasons: ['Finalizer'],
    async cause({ db, namespace }) {
      await db.start(2, STS);
      await namespace.kubectl('patch', 'pod/db-1', ...HELD);
      await namespace.kubectl('delete', 'pod/db-1', '--wait=false');
    },
  },
];

export const setProblems: readonly Problem[] = [...rollouts, ...specs, ...creations];
