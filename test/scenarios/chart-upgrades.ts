// Dangerous upgrades of a chart, made with the commands that `ordinal lint` prints.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runCommand } from '../e2e/kubectl.ts';
import { outputOf } from './cluster.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
import { hardening } from './profiles.ts';
import { sized, withMemory } from './test-set.ts';

const CLAIM = { accessModes: ['ReadWriteOnce'], ...sized('32Mi') };
const SECRET = `apiVersion: v1
kind: Secret
metadata: {name: db}
stringData: {key: {{ .Values.encryptionKey | default (randAlphaNum 16) | quote }}}`;

function workload({ cluster, namespace }: Stage, kind: string, more: object, volumes?: object[]) {
  const { pod, container } = hardening(namespace.profile);
  const main = {
    name: 'main',
    image: cluster.shellImage,
    command: ['sh', '-c', 'trap exit TERM; sleep 86400 & wait'],
    env: [{ name: 'ENCRYPTION_KEY', valueFrom: { secretKeyRef: { name: 'db', key: 'key' } } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    ...withMemory('64Mi'),
    ...container,
  };
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { ...pod, containers: [main], volumes } };
  const spec = { selector: { matchLabels: labels }, template, ...more };
  return { apiVersion: 'apps/v1', kind, metadata: { name: 'db' }, spec };
}

const set = (stage: Stage, more = {}) => [
  workload(stage, 'StatefulSet', {
    serviceName: 'db',
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    ...more,
  }),
];

const deployment = (stage: Stage) => [
  workload(stage, 'Deployment', { strategy: { type: 'Recreate' } }, [
    { name: 'data', persistentVolumeClaim: { claimName: 'db' } },
  ]),
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'db' }, spec: CLAIM },
];

function writeChart({ directory }: Stage, name: string, objects: readonly object[]): string {
  const path = join(directory, name);
  mkdirSync(join(path, 'templates'), { recursive: true });
  writeFileSync(join(path, 'Chart.yaml'), '{apiVersion: v2, name: db, version: 1.0.0}');
  const documents = [SECRET, ...objects.map((object) => JSON.stringify(object, null, 1))];
  writeFileSync(join(path, 'templates/all.yaml'), documents.join('\n---\n'));
  return path;
}

interface Report {
  readonly findings: { rule: string; severity: string; steps: { commands: string[] }[] }[];
  readonly upgrade: string;
}

async function upgradeAsPrinted(stage: Stage, [old, next]: object[][], rules: string[]) {
  const { cluster, namespace, directory } = stage;
  const [previous, chart] = [
    writeChart(stage, 'old', old ?? []),
    writeChart(stage, 'new', next ?? []),
  ];
  const run = async (script: string) => {
    const env = { KUBECONFIG: cluster.api.kubeconfig, HOME: directory };
    const argv = ['sh', '-ec', script];
    outputOf(argv, await runCommand(argv, { env, cwd: directory, timeoutMs: 420_000 }));
  };
  const inPod = async (script: string) =>
    namespace.shell(
      await namespace.until('a pod runs', () => namespace.podNames(isRunning)[0]),
      script,
    );
  await run(`helm install db ./old -n ${namespace.name}`);
  const key = await inPod('echo $ENCRYPTION_KEY | tee /data/key; sync');
  const flags = ['--chart', chart, '--previous', previous, '--release', 'db', '-n', namespace.name];
  const { stdout } = await cluster.api.tryOrdinal(['lint', ...flags, '-o', 'json']);
  const { findings, upgrade } = JSON.parse(stdout) as Report;
  const errors = findings.filter(({ severity }) => severity === 'error');
  expect(errors.map(({ rule }) => rule)).toEqual([...rules, 'secret-regenerated']);
  const commands = errors.flatMap(({ steps }) => steps.flatMap((step) => step.commands));
  await run([...commands, upgrade].join('\n'));
  expect(await inPod('cat /data/key')).toBe(key);
  expect(atob(await namespace.kubectl('get', 'secret/db', '-o=jsonpath={.data.key}'))).toBe(key);
}

const scenario = (name: string, run: Scenario['run']): Scenario => ({
  name,
  profiles: ['hardened'],
  needsRealCluster: true,
  run,
});
const MOVED = ['pvc-deleted', 'data-left-behind'];

export const chartUpgradeScenarios: readonly Scenario[] = [
  scenario('lint-to-set', (stage) =>
    upgradeAsPrinted(stage, [deployment(stage), set(stage)], MOVED),
  ),
  scenario('lint-from-set', (stage) =>
    upgradeAsPrinted(stage, [set(stage), deployment(stage)], MOVED),
  ),
  scenario('lint-immutable', async (stage) => {
    const versions = [set(stage), set(stage, { podManagementPolicy: 'Parallel' })];
    await upgradeAsPrinted(stage, versions, ['upgrade-rejected']);
    expect(stage.namespace.stops).toEqual([]);
  }),
];
