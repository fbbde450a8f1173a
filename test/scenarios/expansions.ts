// `ordinal expand` on a PostgreSQL whose volume is full, and the printed ways to another class.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { paste, runOrdinal, untilWhy } from './advice/user.ts';
import { createClass } from './advice/volume-problems.ts';
import { outputOf } from './cluster.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
import { sized } from './test-set.ts';

const POSTGRESQL = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: main
          image: postgres:17
          env:
            - {name: POSTGRES_PASSWORD, value: for-tests}
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: "{{ .Values.size }}"}}}
`;
const PSQL = 'psql -h 127.0.0.1 -U postgres -qAt -c';
const BATCH = 20_000;
/** It prints the number of batches that were acknowledged before the first failure. */
const FILL = `n=0; while ${PSQL} "insert into ledger select repeat('x', 200) from generate_series(1, ${BATCH})" 2>/dev/null; do n=$((n + 1)); echo $n; done; true`;

async function fullPostgresql(stage: Stage, program: string): Promise<void> {
  const { cluster, namespace, directory } = stage;
  mkdirSync(join(directory, 'chart/templates'), { recursive: true });
  writeFileSync(join(directory, 'chart/Chart.yaml'), '{apiVersion: v2, name: db, version: 1.0.0}');
  writeFileSync(join(directory, 'chart/templates/db.yaml'), POSTGRESQL);
  const helm = async (verb: string, size: string) => {
    const words = [
      program,
      verb,
      'db',
      './chart',
      `--set=size=${size}`,
      '--wait',
      '-n',
      namespace.name,
    ];
    const env = { KUBECONFIG: cluster.api.kubeconfig, HOME: directory };
    outputOf(words, await runCommand(words, { env, cwd: directory, timeoutMs: 420_000 }));
  };
  await helm('install', '300Mi');
  await namespace.shell('db-0', `${PSQL} 'create table ledger (text text)'`);
  const filling = await runCommand(
    ['kubectl', '-n', namespace.name, 'exec', 'db-0', '--', 'sh', '-c', FILL],
    { env: { KUBECONFIG: cluster.api.kubeconfig }, timeoutMs: 420_000 },
  );
  const acknowledged = BATCH * Number(filling.stdout.trim().split('\n').at(-1));
  expect(acknowledged).toBeGreaterThan(0);
  const expansion = ({ reasons }: Awaited<ReturnType<typeof untilWhy>>) =>
    reasons
      .flatMap(({ opens }) => opens.flatMap(({ commands }) => commands))
      .find((line) => line.includes(' expand '));
  const answer = await untilWhy(stage, 'sts/db', [
    'why prints an expansion',
    (one) => !!expansion(one),
  ]);
  const line = expansion(answer)!;
  expect(line).toContain('expand statefulset/db 600Mi');
  const uids = () =>
    [namespace.pod('db-0'), namespace.claim('data-db-0')].map((one) => one?.metadata.uid);
  const before = uids();
  const env = { KUBECONFIG: cluster.api.kubeconfig };
  outputOf([line], await runCommand(['sh', '-c', line], { env, timeoutMs: 420_000 }));
  await helm('upgrade', '600Mi');
  await namespace.kubectl('wait', 'pod/db-0', '--for=condition=Ready', '--timeout=6m');
  expect(Number(await namespace.shell('db-0', `${PSQL} 'select count(*) from ledger'`))).toBe(
    acknowledged,
  );
  await namespace.shell(
    'db-0',
    `${PSQL} "insert into ledger select 'y' from generate_series(1, 500000)"`,
  );
  expect(uids()).toEqual(before);
  const setUid = await namespace.kubectl('get', 'sts/db', '-o=jsonpath={.metadata.uid}');
  expect(namespace.claim('data-db-0')?.metadata.ownerReferences).toMatchObject([{ uid: setUid }]);
}

const indented = (text: string) =>
  text
    .split('\n')
    .filter((line) => /^ +\S/.test(line))
    .map((line) => line.trim());

async function fixedClass(stage: Stage): Promise<void> {
  const { cluster, db, namespace } = stage;
  await createClass(stage, { allowVolumeExpansion: false });
  const spec = {
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
  };
  await db.start(1, {
    kind: 'StatefulSet',
    spec,
    claims: { data: { storageClassName: namespace.name } },
  });
  const { code, stderr } = await runOrdinal(stage, 'expand', 'sts/db', '64Mi');
  expect([code, stderr]).toEqual([1, expect.stringContaining('does not allow volume expansion')]);
  await paste(
    stage,
    indented(stderr).map((line) => line.replace('CLASS', cluster.localClass)),
  );
  await db.running([0]);
  await db.expectData([0]);
  expect(namespace.claim('data-db-0')?.spec).toMatchObject({
    storageClassName: cluster.localClass,
    ...sized('64Mi'),
  });
}

async function planOtherClass(stage: Stage): Promise<void> {
  const { cluster, namespace, directory } = stage;
  await createClass(stage);
  const labels = { app: 'web' };
  const main = {
    name: 'main',
    image: cluster.shellImage,
    command: ['sh', '-c', 'trap exit TERM; sleep 86400 & wait'],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'uploads' } }];
  const template = { metadata: { labels }, spec: { containers: [main], volumes } };
  const objectsWith = (storageClassName: string) => [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'uploads' },
      spec: { accessModes: ['ReadWriteOnce'], storageClassName, ...sized('32Mi') },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, strategy: { type: 'Recreate' }, template },
    },
  ];
  const inPod = async (script: string) =>
    namespace.shell(
      await namespace.until('a pod runs', () =>
        namespace.podNames(isRunning).find((name) => name.startsWith('web-')),
      ),
      script,
    );
  await namespace.apply(objectsWith(namespace.name));
  await inPod('echo kept >/data/file; sync');
  const file = join(directory, 'web.json');
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objectsWith(cluster.localClass) }),
  );
  const { stdout } = await runOrdinal(stage, 'plan', '-f', file, '--output=json');
  const forecasts = JSON.parse(stdout) as { wayAround?: { commands: string[] }[] }[];
  await paste(
    stage,
    forecasts.flatMap(({ wayAround = [] }) => wayAround.flatMap(({ commands }) => commands)),
  );
  expect(await inPod('cat /data/file')).toBe('kept');
  expect(namespace.claim('uploads')?.spec?.storageClassName).toBe(cluster.localClass);
  expect(namespace.claim('uploads-old')?.spec?.storageClassName).toBe(namespace.name);
}

const PLAIN = { profiles: ['plain'], withoutController: true } as const;
const COPYING = { ...PLAIN, images: ['node'], onlyInFullRun: true } as const;

export const expansionScenarios: readonly Scenario[] = [
  ...['helm', 'helm3'].map((program): Scenario => ({
    name: `expand-postgresql-${program}`,
    ...PLAIN,
    needsRealCluster: true,
    images: ['postgres'],
    run: (stage) => fullPostgresql(stage, program),
  })),
  { name: 'expand-fixed-class', ...COPYING, run: fixedClass },
  { name: 'plan-other-class', ...COPYING, run: planOtherClass },
];
