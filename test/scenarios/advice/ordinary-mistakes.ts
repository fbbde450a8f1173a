// Mistakes in configuration, storage classes and scaling that nothing else would point out.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { onNode } from '../profiles.ts';
import type { Scenario, Stage } from '../scenario.ts';
import { headlessService, sized } from '../test-set.ts';
import { IN_ORDER, probing, STS, type Problem } from './situation.ts';
import { paste, quotedIn, runOrdinal, saveManifest } from './user.ts';

export const changedConfig: Scenario = {
  name: 'changed-config',
  async run(stage) {
    const { db, namespace, directory } = stage;
    const settings = (LEVEL: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'settings' },
      data: { LEVEL },
    });
    await namespace.apply([headlessService('db'), settings('old')]);
    await db.start(2, { ...STS, container: { envFrom: [{ configMapRef: { name: 'settings' } }] } });
    const file = join(directory, 'settings.json');
    writeFileSync(file, JSON.stringify(settings('new')));
    const planned = await runOrdinal(stage, 'plan', '-f', file);
    const applied = await runOrdinal(stage, 'apply', '-f', file, '--wait');
    const commands = quotedIn(applied.stderr);
    expect(commands).toEqual([expect.stringContaining('rollout restart')]);
    expect(quotedIn(planned.stdout)).toEqual(commands);
    const levels = () => Promise.all([0, 1].map((ordinal) => db.shell(ordinal, 'echo $LEVEL')));
    expect([db.stops, await levels()]).toEqual([[], ['old', 'old']]);
    await paste(stage, commands);
    await db.settled([0, 1]);
    expect(await levels()).toEqual(['new', 'new']);
  },
};

export const waitingScaleDown: Scenario = {
  name: 'plan-waiting-scale-down',
  async run(stage) {
    const { db, namespace } = stage;
    await namespace.apply([headlessService('db')]);
    await db.start(2, { ...STS, spec: IN_ORDER, container: probing('test ! -e /data/broken') });
    await db.shell(0, 'touch /data/broken');
    await namespace.kubectl('wait', 'pod/db-0', '--for=condition=Ready=false', '--timeout=120s');
    const file = saveManifest(stage, { spec: { replicas: 1 } });
    const { stdout } = await runOrdinal(stage, 'plan', '-f', file);
    expect(stdout).toContain('the scale-down waits to remove db-1');
    expect(stdout).toContain('db-1 will be removed once db-0 is ready');
    expect(stdout).not.toContain('no pod is affected');
    await namespace.kubectl('apply', '-f', file);
    await namespace.kubectl('wait', db.word, '--for=jsonpath={.status.observedGeneration}=2');
    expect(db.stops).toEqual([]);
    await db.shell(0, 'rm /data/broken');
    await db.settled([0]);
  },
};

const releasedVolume: Problem = {
  name: 'missing-claim-released-volume',
  reasons: ['ClaimMissing'],
  says: [/is Released[^]*reassign[^]*empty volume instead/],
  async cause({ db, namespace }) {
    const spec = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
    await namespace.apply([
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'files' }, spec },
    ]);
    const pod = { volumes: [{ name: 'files', persistentVolumeClaim: { claimName: 'files' } }] };
    const container = { volumeMounts: [{ name: 'files', mountPath: '/data' }] };
    await db.start(1, { ...STS, claims: {}, pod, container });
    const volume = `pv/${namespace.claim('files')?.spec?.volumeName}`;
    const retain = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: 'Retain' } });
    await namespace.kubectl('patch', volume, '-p', retain);
    await namespace.kubectl('delete', db.word, 'pvc/files', '--timeout=120s');
    await db.apply({});
  },
  solved: ({ db }) => db.running([0]),
};

/** Creates a class of local volumes with this binding mode, and returns claims that use it. */
async function createClass({ cluster, namespace }: Stage, mode: string, more: object = {}) {
  const text = await cluster.api.kubectl(['get', 'storageclass', cluster.localClass, '-o=json']);
  const metadata = { name: `${namespace.name}-${mode.toLowerCase()}` };
  const original = JSON.parse(text) as object;
  await cluster.api.apply([{ ...original, metadata, volumeBindingMode: mode, ...more }]);
  return { data: { storageClassName: metadata.name } };
}

const immediateBinding: Problem = {
  name: 'immediate-binding',
  reasons: ['NoNodeFits'],
  says: [/^(?![^]*delete the Node)[^]*WaitForFirstConsumer/],
  // The provisioner of the real cluster's local volumes needs a pod to choose the node.
  needsEmbeddedCluster: true,
  async cause(stage) {
    const [first = '', second = ''] = stage.cluster.nodes;
    const matchLabelExpressions = [{ key: 'kubernetes.io/hostname', values: [first] }];
    const allowedTopologies = [{ matchLabelExpressions }];
    const claims = await createClass(stage, 'Immediate', { allowedTopologies });
    await stage.db.apply({ ...STS, claims, pod: onNode(second), spec: { replicas: 1 } });
  },
  async byHand(stage) {
    const claims = await createClass(stage, 'WaitForFirstConsumer');
    await stage.namespace.kubectl('delete', stage.db.word, 'pvc/data-db-0', '--timeout=120s');
    await stage.db.apply({ claims });
  },
  declines: /after you fix/,
  solved: ({ db }) => db.running([0]),
};

export const misplacedVolumes = [releasedVolume, immediateBinding];
