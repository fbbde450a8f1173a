// Dangerous upgrades of a chart and their rollbacks, made with the commands of `ordinal lint`.
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { follow, runCommand } from '../e2e/support/kubectl.ts';
import { outputOf } from './cluster.ts';
import { hardening } from './profiles.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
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

const deployment = (stage: Stage, more = {}) => [
  workload(stage, 'Deployment', { strategy: { type: 'Recreate' } }, [
    { name: 'data', persistentVolumeClaim: { claimName: 'db' } },
  ]),
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'db' },
    spec: { ...CLAIM, ...more },
  },
];

function writeChart({ directory }: Stage, name: string, objects: readonly object[]): void {
  const path = join(directory, name);
  mkdirSync(join(path, 'templates'), { recursive: true });
  writeFileSync(join(path, 'Chart.yaml'), '{apiVersion: v2, name: db, version: 1.0.0}');
  const documents = [SECRET, ...objects.map((object) => JSON.stringify(object, null, 1))];
  writeFileSync(join(path, 'templates/all.yaml'), documents.join('\n---\n'));
}

interface Steps {
  readonly steps: { commands: string[] }[];
}

interface Report {
  readonly findings: ({ rule: string; severity: string } & Steps)[];
  readonly upgrade: string;
  readonly rollback: Steps['steps'];
}

const ORDINAL = fileURLToPath(new URL('../../bin/ordinal.js', import.meta.url));
const commandsOf = (steps: Steps['steps']) => steps.flatMap(({ commands }) => commands);

/** Installs the old chart with data in its volume, and runs the commands that `lint` prints. */
async function installed(stage: Stage, [old = [], next = []]: object[][], program = 'helm') {
  const { cluster, namespace, directory } = stage;
  writeChart(stage, 'old', old);
  writeChart(stage, 'new', next);
  const PATH = [join(directory, 'bin'), process.env['PATH']].join(delimiter);
  const env = { KUBECONFIG: cluster.api.kubeconfig, HOME: directory };
  const attempt = (script: string, more: object = { PATH }) =>
    runCommand(['sh', '-ec', script], {
      env: { ...env, ...more },
      cwd: directory,
      timeoutMs: 420_000,
    });
  const run = async (...lines: string[]) => outputOf(lines, await attempt(lines.join('\n')));
  await attempt(
    `mkdir bin; ln -s "$(command -v ${program})" bin/helm; ln -s ${ORDINAL} bin/ordinal`,
    {},
  );
  const inPod = async (script: string) =>
    namespace.shell(
      await namespace.until('a pod runs', () => namespace.podNames(isRunning)[0]),
      script,
    );
  await run(`helm install db ./old -n ${namespace.name}`);
  const key = await inPod('echo $ENCRYPTION_KEY | tee /data/key; sync');
  const flags = `--chart ./new --previous ./old --release db -n ${namespace.name}`;
  const report = JSON.parse((await attempt(`ordinal lint ${flags} -o json`)).stdout) as Report;
  const errors = report.findings.filter(({ severity }) => severity === 'error');
  return {
    run,
    attempt,
    env,
    rules: errors.map(({ rule }) => rule),
    remedy: commandsOf(errors.flatMap(({ steps }) => steps)),
    upgrade: report.upgrade,
    wayBack: commandsOf(report.rollback).map((command) => command.replace('REVISION', '1')),
    async expectData() {
      expect(await inPod('cat /data/key')).toBe(key);
      expect(atob(await namespace.kubectl('get', 'secret/db', '-o=jsonpath={.data.key}'))).toBe(
        key,
      );
    },
  };
}

async function thereAndBack(stage: Stage, versions: object[][], rules: string[]) {
  const release = await installed(stage, versions);
  expect(release.rules).toEqual([...rules, 'secret-regenerated']);
  await release.run(...release.remedy, release.upgrade);
  await release.expectData();
  await release.run(...release.wayBack);
  await release.expectData();
}

/** Helm rolls back by itself, and the old version starts on a new, empty PVC. */
async function failedUpgrade(stage: Stage, [old = [], next = []]: object[][], emptyClaim: string) {
  const { namespace } = stage;
  // The pod of this Deployment never starts, so Helm waits in vain.
  const broken = workload(stage, 'Deployment', {}, [
    { name: 'data', configMap: { name: 'absent' } },
  ]);
  const stuck = JSON.parse(
    JSON.stringify(broken).replaceAll('"app":"db"', '"app":"stuck"'),
  ) as object;
  const release = await installed(stage, [
    old,
    [...next, { ...stuck, metadata: { name: 'stuck' } }],
  ]);
  await release.run(...release.remedy);
  const failed = await release.attempt(`${release.upgrade} --rollback-on-failure --timeout 45s`);
  expect(failed.stderr).toMatch(/rolled back|rolling back/);
  const [rollback = '', reassign = '', ...stops] = release.wayBack.toReversed();
  expect((await release.attempt([...stops.toReversed(), reassign].join('\n'))).stderr).toContain(
    'already exists',
  );
  await namespace.kubectl('delete', 'pvc', emptyClaim);
  await release.run(reassign, rollback);
  await release.expectData();
}

const scenario = (name: string, run: Scenario['run']): Scenario => ({
  name,
  profiles: ['hardened'],
  needsRealCluster: true,
  withoutController: true,
  run,
});
const MOVED = ['pvc-deleted', 'data-left-behind'];

export const chartUpgradeScenarios: readonly Scenario[] = [
  scenario('lint-to-set', (stage) => thereAndBack(stage, [deployment(stage), set(stage)], MOVED)),
  scenario('lint-from-set', (stage) => thereAndBack(stage, [set(stage), deployment(stage)], MOVED)),
  scenario('lint-immutable', async (stage) => {
    const versions = [set(stage), set(stage, { podManagementPolicy: 'Parallel' })];
    await thereAndBack(stage, versions, ['upgrade-rejected']);
    expect(stage.namespace.stops).toEqual([]);
  }),
  {
    ...scenario('lint-other-class', (stage) => {
      const other = { storageClassName: stage.cluster.localClass };
      const versions = [deployment(stage, { storageClassName: 'cloud' }), deployment(stage, other)];
      return thereAndBack(stage, versions, ['upgrade-rejected']);
    }),
    images: ['node'],
  },
  scenario('lint-failed-to-set', (stage) =>
    failedUpgrade(stage, [deployment(stage), set(stage)], 'db'),
  ),
  scenario('lint-failed-from-set', (stage) =>
    failedUpgrade(stage, [set(stage), deployment(stage)], 'data-db-0'),
  ),
  scenario('lint-hook-adopted', async (stage) => {
    const [pods = {}, claim = {}] = deployment(stage);
    const metadata = { name: 'db', annotations: { 'helm.sh/hook': 'pre-install' } };
    await thereAndBack(
      stage,
      [
        [pods, { ...claim, metadata }],
        [pods, claim],
      ],
      ['upgrade-rejected'],
    );
  }),
  scenario('lint-helm3', async (stage) => {
    const release = await installed(stage, [deployment(stage), set(stage)], 'helm3');
    await release.run(...release.remedy, release.upgrade);
    await release.expectData();
    // The way back announces this failure, and says to repeat the command.
    expect((await release.attempt(release.wayBack.join('\n'))).stderr).toMatch(
      /with the name "db" found/,
    );
    await release.run(`helm rollback db 1 -n ${stage.namespace.name}`);
    await release.expectData();
  }),
  scenario('reassign-killed', async (stage) => {
    const release = await installed(stage, [set(stage), deployment(stage)]);
    const position = release.remedy.findIndex((command) => command.startsWith('ordinal reassign'));
    await release.run(...release.remedy.slice(0, position));
    const [, ...args] = release.remedy[position]?.split(' ') ?? [];
    for (const text of ['is retained', 'is deleted', 'is created']) {
      const command = follow([process.execPath, ORDINAL, ...args], release.env);
      const { child } = command;
      child.stdout.on('data', () => command.output().includes(text) && child.kill('SIGKILL'));
      await command.ended;
      expect(child.signalCode, command.output()).toBe('SIGKILL');
    }
    await release.run(...release.remedy.slice(position), release.upgrade);
    await release.expectData();
  }),
];
