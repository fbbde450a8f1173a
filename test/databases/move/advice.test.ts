// The commands that a move prints, and those of its guide, run as they are.
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connectToPod, openCluster } from 'ordinalset';
import { expect, test } from 'vitest';
import { PORT } from '../../../operators/mongodb/names.ts';
import { shell, WAIT_FOR_TERM } from '../../e2e/support/manifests.ts';
import type { TestServer } from '../../e2e/support/server.ts';
import { at } from '../../support/source-files.ts';
import { Database, type Spec } from '../mongodb/world.ts';
import { commandsIn, useTwoClusters } from './two-clusters.ts';

const { old, two, folder, succeeds, fails } = useTwoClusters();

function writeChart(): string {
  const labels = { app: 'web' };
  const main = shell(WAIT_FOR_TERM, {
    envFrom: [{ secretRef: { name: 'login' } }, { configMapRef: { name: 'settings' } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  });
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } };
  const spec = {
    replicas: 2,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [main] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  const stringData = { PASSWORD: '{{ .Values.password }}' };
  const data = { MOTD: 'a: "{{ .Values.motd }}" <é>\n# b' };
  const objects = [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'web' }, spec },
  ];
  const chart = join(folder, 'chart');
  mkdirSync(join(chart, 'templates'), { recursive: true });
  writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: web, version: 1.0.0}');
  for (const object of objects)
    writeFileSync(
      join(chart, 'templates', `${object.kind}.yaml`),
      `# A template\n${JSON.stringify(object)}`,
    );
  return chart;
}

test('a release moves past a quota, and returns with its new password', async () => {
  const chart = writeChart();
  const move = 'ordinal move sts/web -n shop --to two --at-once';
  await succeeds(`helm install web ${chart} -n shop --create-namespace --set password=first,motd=one
    kubectl rollout status sts/web -n shop --timeout 3m
    kubectl --context two create namespace shop
    kubectl --context two create quota room -n shop --hard requests.storage=150Mi
    kubectl --context two wait quota/room -n shop --for='jsonpath={.status.used}'`);
  expect(await fails(`${move} --dry-run`)).toContain('exceeded quota: room');
  await two.kubectl('delete', 'quota/room', '-n', 'shop');
  expect(await succeeds(`${move} --dry-run`)).toContain(
    'StorageClass in two: local for data-web-0',
  );
  expect(await succeeds(move)).not.toMatch(/schedule|other workloads/);
  const audit = await succeeds('ordinal audit -n shop');
  expect(audit).toContain('A move to another cluster has left this PVC');
  expect(audit).not.toContain('no-backup');

  await succeeds(
    `helm upgrade web ${chart} -n shop --kube-context two --set password=second,motd=two`,
  );
  // An immutable object needs other commands.
  await old.kubectl('patch', 'configmap/settings', '-n', 'shop', '-p', '{"immutable":true}');
  const lives = () => two.field('pods', '{.items[*].metadata.uid}', '-n', 'shop');
  const before = await lives();
  const refusal = await fails(`${move} --back`);
  expect(await lives()).toBe(before);
  expect(await succeeds(`${move} --back --dry-run --allow-different-config`)).toContain('Warning:');
  const copying = await succeeds(commandsIn(refusal).join('\n'));
  expect(refusal + copying).not.toMatch(new RegExp(`second|${btoa('second')}`));
  await succeeds(`kubectl --context two create cronjob nightly -n shop --image host \\
    --schedule @yearly -- ordinal backup /backups sts/web`);
  const back = await succeeds(`${move} --back`);
  expect(back).toContain('A backup schedule stays behind in two (CronJob shop/nightly)');
  expect(
    await old.kubectl('exec', 'web-0', '-n', 'shop', '--', 'printenv', 'PASSWORD', 'MOTD'),
  ).toBe('second\na: "two" <é>\n# b\n');
  const history = JSON.parse(await succeeds('helm history web -n shop -o json'));
  expect(history).toMatchObject([{ status: 'superseded' }, { status: 'deployed' }]);

  await succeeds(commandsIn(back).join('\n'));
  expect(await two.kubectl('get', 'sts,pvc,secrets', '-n', 'shop', '-o', 'name')).toBe('');
  await succeeds(`helm upgrade web ${chart} -n shop --reuse-values
    kubectl rollout status sts/web -n shop --timeout 3m
    kubectl delete namespace shop`);
});

function mongodbIn(site: TestServer, mongod: string): Database {
  const { client, connection } = openCluster({ kubeconfig: site.ready.kubeconfig });
  const volumes = [
    { name: 'programs', hostPath: { path: dirname(dirname(realpathSync(mongod))) } },
  ];
  const container = {
    name: 'mongod',
    env: [
      { name: 'PATH', value: '/tmp/programs/bin:/usr/bin:/bin' },
      { name: 'HOME', value: '/data/db' },
    ],
    volumeMounts: [{ name: 'programs', mountPath: '/tmp/programs', readOnly: true }],
  };
  const spec: Spec = {
    image: 'host',
    storage: '2Gi',
    args: ['--wiredTigerCacheSizeGB=0.25'],
    template: { spec: { volumes, containers: [container] } },
  };
  const connect = (namespace: string, pod: string, signal: AbortSignal) =>
    connectToPod(connection, { namespace, pod, port: PORT, signal });
  return new Database({ plane: { client }, spec, connect, pollMs: 500 }, 'default');
}

test("a MongoDB is refused, and moves by the guide's recipe with all its rows", async () => {
  const mongod = process.env['MONGOD'];
  if (mongod === undefined) throw new Error('there is no mongod: set MONGOD');
  const shop = await mongodbIn(old, mongod).create({});
  const { primary } = await shop.ready();
  const password = await shop.secret('user-admin', 'password');
  for (const id of [1, 2, 3])
    await shop.at(primary, (run) => shop.insert(run, id), [password, 'admin', 'admin']);
  for (const word of ['mongodb/shop', 'oset/shop'])
    expect(await fails(`ordinal move ${word} --to two`)).toContain(
      '#moving-a-mongodb-or-a-cassandra',
    );
  const guide = readFileSync(at('docs/guides/move.md'), 'utf8');
  const [, recipe = ''] = /## Moving a MongoDB or a Cassandra[^]*?```console\n([^]*?)```/.exec(
    guide,
  )!;
  await succeeds(recipe.replaceAll('/mnt/nas', folder));
  expect(await mongodbIn(two, mongod).rows()).toEqual([1, 2, 3]);
  expect(await shop.pods()).toEqual([]);
});
