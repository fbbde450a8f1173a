// Changes of a set's manifest whose forecasts are compared with what happens.
import { expect } from 'vitest';
import type { WrittenFinding } from '../../../src/tools/lint/report/report.ts';
import type { Scenario } from '../scenario.ts';
import { headlessService, sized, type SetOptions } from '../test-set.ts';
import { allRun } from './set-problems.ts';
import {
  breakUpdate,
  IN_ORDER,
  PARTITION,
  restart,
  STS,
  updateOnDelete,
  type Change,
} from './situation.ts';
import { paste, quotedIn, saveManifest, runOrdinal } from './user.ts';

/** A set of two members is started, and gets these changes. */
const from =
  (first: SetOptions, changes: SetOptions): Change['change'] =>
  async ({ db, namespace }) => {
    await namespace.apply([headlessService('db'), headlessService('peers', 'db')]);
    await db.start(2, first);
    if (db.word.startsWith('oset')) await db.progress('Complete');
    return changes;
  };

const WITH_WAL = { claims: { data: {}, wal: {} } };
const hasWal: Change['solved'] = ({ db }) =>
  Promise.all([0, 1].map((one) => db.shell(one, 'grep " /wal " /proc/mounts')));
const BY_TIER = { labels: { tier: 'data' }, spec: { selector: { matchLabels: { tier: 'data' } } } };
const deleting = (when: string) => ({ persistentVolumeClaimRetentionPolicy: { [when]: 'Delete' } });

export const changes: readonly Change[] = [
  { name: 'update', change: from(STS, { version: '2' }), solved: allRun('2') },
  {
    name: 'surge',
    change: from(
      { spec: { updateStrategy: { rollingUpdate: { maxSurge: 1 } } } },
      { version: '2' },
    ),
    solved: allRun('2'),
  },
  {
    name: 'scale-up',
    change: from({ ...STS, spec: IN_ORDER }, { spec: { replicas: 3 } }),
    solved: ({ db }) => db.running([0, 1, 2]),
  },
  {
    name: 'scale-down',
    change: from({ ...STS, spec: deleting('whenScaled') }, { spec: { replicas: 1 } }),
    says: [/PVC data-db-1 .* is deleted, because .* whenScaled: Delete; its data is lost/],
    keeps: [0],
    solved: ({ namespace }) =>
      namespace.until('the PVC is gone', () => !namespace.claim('data-db-1')),
  },
  { name: 'partition', change: from(STS, { version: '2', spec: PARTITION }), solved: allRun('2') },
  {
    name: 'broken-pod',
    async change(stage) {
      await from({ ...STS, spec: IN_ORDER }, {})(stage);
      await breakUpdate(stage, 1);
      await stage.namespace.until('the probe has failed', async () => {
        return (await stage.namespace.events('Unhealthy')).length > 0;
      });
      return { version: '3', container: {} };
    },
    says: [/will not complete|Delete it/],
    solved: allRun('3'),
  },
  {
    name: 'partition-after-on-delete',
    async change(stage) {
      await stage.namespace.apply([headlessService('db')]);
      await updateOnDelete(stage);
      return { version: '3', spec: PARTITION };
    },
    says: [/db-0: partition 1 keeps it/],
    async whileHeld(stage) {
      await restart(stage, 0);
      expect(await stage.db.versions([0, 1])).toEqual(['2', '3']);
    },
    solved: allRun('3'),
  },
  {
    name: 'new-claim-template',
    isQuick: true,
    change: from({ ...STS, spec: IN_ORDER }, WITH_WAL),
    solved: hasWal,
  },
  { name: 'new-claim-template-ordinalset', change: from({}, WITH_WAL), solved: hasWal },
  {
    name: 'removed-claim-template',
    change: from({ ...STS, ...WITH_WAL }, { claims: { data: {} } }),
  },
  {
    name: 'expansion',
    change: from(STS, { claims: { data: sized('64Mi') } }),
    says: [/Expand the existing PVCs/],
    mayNeedWhy: true,
    solved({ namespace }) {
      const sizes = namespace.claimNames().map((name) => namespace.claim(name)?.status?.capacity);
      expect(sizes).toEqual([{ storage: '64Mi' }, { storage: '64Mi' }]);
    },
  },
  { name: 'expansion-ordinalset', change: from({}, { claims: { data: sized('64Mi') } }) },
  {
    name: 'storage-class',
    images: ['node'],
    change(stage) {
      const claims = { data: { storageClassName: stage.cluster.localClass } };
      return from({}, { claims, spec: { volumeMigration: {} } })(stage);
    },
  },
  { name: 'management-policy', change: from(STS, { spec: IN_ORDER }) },
  {
    name: 'service-name',
    change: from(STS, { spec: { serviceName: 'peers' } }),
    says: [/old DNS names until they restart/],
    mayNeedWhy: true,
    solved: ({ db }) => db.shell(0, 'grep db-0.peers /etc/hosts'),
  },
  { name: 'selector', change: from(STS, BY_TIER) },
  {
    name: 'selector-owned-claims',
    change: from({ ...STS, spec: deleting('whenDeleted') }, BY_TIER),
  },
];

/** The forecast tells the user to follow the finding instead of its own steps. */
export const renamedTemplate: Scenario = {
  name: 'plan-renamed-claim-template',
  async run(stage) {
    const { db, namespace } = stage;
    await db.start(2, STS);
    const renamed = { volumeMounts: [{ name: 'files', mountPath: '/data' }] };
    const file = saveManifest(stage, { claims: { files: {} }, container: renamed });
    const { stdout } = await runOrdinal(stage, 'plan', '-f', file, '--output=json');
    const findings = (JSON.parse(stdout) as { findings?: WrittenFinding[] }[]).flatMap(
      (one) => one.findings ?? [],
    );
    const { steps } = findings.find(({ rule }) => rule === 'data-left-behind')!;
    await paste(
      stage,
      steps.flatMap(({ commands }) => commands),
    );
    await namespace.kubectl('apply', '-f', file);
    await db.running([0, 1]);
    expect(namespace.claimNames()).toEqual(['files-db-0', 'files-db-1']);
    await db.expectData(db.written);
  },
};

/** This forecast has no steps, and its command is in a sentence. */
export const changeOfKind: Scenario = {
  name: 'plan-kind',
  async run(stage) {
    const { db } = stage;
    await db.start(2, STS);
    const file = saveManifest(stage, { kind: 'OrdinalSet' });
    const { stdout } = await runOrdinal(stage, 'plan', '-f', file);
    await paste(stage, quotedIn(/without a restart.*/.exec(stdout)?.[0] ?? '`false`'));
    await db.apply({});
    await db.settled([0, 1]);
    expect(db.stops).toEqual([]);
  },
};
