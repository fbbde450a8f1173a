// Scenarios of the question that each command asks before a change loses data.
import { join } from 'node:path';
import { expect } from 'vitest';
import { until } from '../e2e/support/until.ts';
import { paste, runOrdinal, saveManifest } from './advice/user.ts';
import { apiOf } from './retained-copies.ts';
import type { Scenario, Stage } from './scenario.ts';
import { sized } from './test-set.ts';

const DELETES = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
const INVALID = { tolerations: [{ key: 'db', operator: 'Exists', value: 'yes' }] };

async function expectQuestion(stage: Stage, claim: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await runOrdinal(stage, ...args);
  expect(stderr).toMatch(new RegExp(`${claim} .*deleted[^]*DATA_LOSS`));
  expect(code).toBe(1);
}

/** Returns the answer of `why`, once it matches. */
async function untilExplained(stage: Stage, pattern: RegExp): Promise<string> {
  let said = '';
  const look = async () =>
    pattern.test((said = (await runOrdinal(stage, 'why', stage.db.word)).stdout));
  await until(`why says ${pattern}`, look, { seconds: 180, everyMs: 2000, show: () => said });
  return said;
}

/** Runs `ordinal` as a pipeline that may only read and patch StatefulSets. */
async function asPipeline({ namespace, cluster, directory }: Stage, ...args: string[]) {
  await namespace.kubectl('create', 'serviceaccount', 'pipeline');
  await namespace.kubectl('create', 'role', 'pipeline', '--verb=get,patch', '--resource=sts');
  const account = `${namespace.name}:pipeline`;
  await namespace.kubectl(
    'create',
    'rolebinding',
    'pipeline',
    '--role=pipeline',
    `--serviceaccount=${account}`,
  );
  const user = ['pipeline', '-n', namespace.name];
  const api = await apiOf(cluster, user, join(directory, 'pipeline'));
  return await api.tryOrdinal([...args, '-n', namespace.name]);
}

export const questionScenarios: readonly Scenario[] = [
  {
    name: 'question-stalled',
    profiles: ['hardened'],
    async run(stage) {
      const { db, namespace } = stage;
      await db.start(3, { spec: { ...DELETES, hooks: { leave: { command: ['true'] } } } });
      await db.progress('Complete');
      await db.apply({ pod: INVALID });
      await db.progress('InvalidSpec');
      // A stalled set keeps the PVC for now, so there is nothing to ask, and nothing to promise.
      const scaled = await runOrdinal(stage, 'scale', db.word, '--replicas=2');
      expect(scaled.code).toBe(0);
      expect(scaled.stderr).toMatch(/data-db-2 remains during the stall, but whenScaled: Delete/);
      await db.running([0, 1]);

      await db.apply({ spec: { replicas: 1 }, version: '2' });
      await db.progress('InvalidSpec');
      const why = await runOrdinal(stage, 'why', db.word);
      expect(why.stdout).toMatch(/once the spec is corrected, the set deletes the PVC data-db-1 /);
      await expectQuestion(stage, 'data-db-1', 'rollout', 'undo', db.word);
      await db.expectData([0, 1]);
      await namespace.ordinal('rollout', 'undo', db.word, '--allow-data-loss');
      await namespace.until('its PVC is deleted', () => !namespace.claim('data-db-1'));
      expect(namespace.claimNames()).toEqual(['data-db-0', 'data-db-2']);

      const old = namespace.claim('data-db-2')?.metadata.uid;
      const { stderr } = await runOrdinal(stage, 'scale', db.word, '--replicas=3');
      expect(stderr).toMatch(/db-2 has left .* data-db-2/);
      await db.running([0, 1, 2]);
      await paste(
        stage,
        [...stderr.matchAll(/`(kubectl [^`]+)`/g)].map(([, line]) => line!),
      );
      const isNew = () => ![old, undefined].includes(namespace.claim('data-db-2')?.metadata.uid);
      await namespace.until('the member has a new PVC', isNew);
      await db.running([0, 1, 2]);
      await db.expectData([0]);
    },
  },
  {
    name: 'question-restart',
    profiles: ['hardened'],
    async run(stage) {
      const { db, namespace } = stage;
      await db.start(1, { kind: 'StatefulSet' });
      const narrow = await asPipeline(stage, 'rollout', 'restart', db.word);
      expect(narrow).toMatchObject({
        code: 0,
        stderr: expect.stringMatching(/warning: the check .* forbidden/),
      });
      await db.settled([0]);

      await namespace.kubectl('delete', 'pvc', 'data-db-0', '--wait=false');
      await expectQuestion(stage, 'data-db-0', 'rollout', 'restart', db.word);
      await expectQuestion(stage, 'data-db-0', 'rollout', 'undo', db.word);
      await db.expectData([0]);
    },
  },
  {
    name: 'misspelt-secret',
    profiles: ['hardened'],
    async run(stage) {
      const { db, namespace } = stage;
      const mounting = (secretName: string) => ({
        pod: { volumes: [{ name: 'secret', secret: { secretName } }] },
        container: {
          volumeMounts: [
            { name: 'data', mountPath: '/data' },
            { name: 'secret', mountPath: '/secret' },
          ],
        },
      });
      const planned = async (secret: string) =>
        (await runOrdinal(stage, 'plan', '-f', saveManifest(stage, mounting(secret)))).stdout;
      await namespace.kubectl('create', 'secret', 'generic', 'password', '--from-literal=a=b');
      await db.start(1, { kind: 'StatefulSet', spec: { podManagementPolicy: 'OrderedReady' } });
      expect(await planned('pasword')).toContain(
        'db-0 cannot start: the secret pasword does not exist',
      );
      await db.apply({});
      await untilExplained(stage, /the secret pasword does not exist/);

      expect(await planned('password')).toMatch(/kubectl .*delete pod\/db-0/);
      await db.apply({});
      const advice = await untilExplained(stage, /^(?![^]*create secret)[^]*delete pod\/db-0/);
      await paste(stage, advice.match(/kubectl .*delete pod.*/g) ?? []);
      await db.settled([0]);
    },
  },
  {
    name: 'shared-pvc',
    profiles: ['placed'],
    needsRealCluster: true,
    async run(stage) {
      const { db, namespace } = stage;
      const spec = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
      await namespace.apply([
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'shared' }, spec },
      ]);
      await db.start(1, {
        kind: 'StatefulSet',
        claims: {},
        pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'shared' } }] },
        container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      });
      const file = saveManifest(stage, { spec: { replicas: 2 } });
      const applied = await runOrdinal(stage, 'apply', '-f', file);
      expect(applied).toMatchObject({ code: 0, stderr: expect.stringContaining('[pvc-shared]') });
      await untilExplained(stage, /where pod db-0 has it[^]*claim template/);
    },
  },
];
