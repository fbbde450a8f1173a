// PostgreSQL and a Deployment are recovered while the real Argo CD heals them. Each restore is
// killed midway and repeated, two of them by a user who may act only in their namespace.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'ordinalset';
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { Api } from './cluster.ts';
import { deleteNamespace, deploymentIn, inWeb } from './installed-applications.ts';
import { placedExample, primaryOf } from './postgresql.ts';
import { restoreTwice } from './recoveries.ts';
import type { Scenario } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';

const ROWS = 50_000;
const CREATE_TABLES = `create table ledger as select generate_series(1, ${ROWS}) id; create table beat as select 0 n`;
const MEMBERS = ['postgresql-0', 'postgresql-1', 'postgresql-2'];
const CHECKSUM =
  'cd /data; find . -path ./lost+found -prune -o -type f -print | sort | xargs cat | sha256sum';
const FILL =
  'mkdir /data/pages; for n in $(seq 400); do head -c 9000 /dev/urandom >/data/pages/$n; done; sync';
const SKIP = 'argocd.argoproj.io/skip-reconcile';

/** Returns a function that commits the application with this Deployment. */
function createRepository(namespace: TestNamespace, repository: string) {
  const { name } = namespace;
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const own = { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } };
  const tenant = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'tenant' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', name }],
  };
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const git = (...args: string[]) => execFileSync('git', ['-C', repository, ...author, ...args]);
  mkdirSync(repository);
  git('init', '--quiet');
  return (web: readonly object[]) => {
    const objects = [own, tenant, ...placedExample(namespace).objects, ...web];
    const text = objects.map((object) => JSON.stringify(object)).join('\n---\n');
    writeFileSync(join(repository, 'all.yaml'), text);
    git('add', '.');
    git('commit', '--quiet', '--message=change');
  };
}

/** Creates an Application that heals and prunes. */
async function deployWithArgoCd(namespace: TestNamespace) {
  const { name, cluster } = namespace;
  const repository = join(await cluster.startArgoCd!(), `git-${name}`);
  const inDefault = (...args: string[]) => cluster.api.kubectl([...args, '-n', 'default']);
  const commit = createRepository(namespace, repository);
  commit(deploymentIn(namespace));
  const spec = {
    project: 'default',
    source: { repoURL: `file://${repository}`, path: '.', targetRevision: 'HEAD' },
    destination: { server: 'https://kubernetes.default.svc', namespace: name },
    syncPolicy: { automated: { prune: true, selfHeal: true }, retry: { limit: 0 } },
  };
  await cluster.api.apply(
    [{ apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', metadata: { name }, spec }],
    '-n',
    'default',
  );
  await inDefault('create', 'serviceaccount', name);
  const annotate = (text: string) =>
    inDefault('annotate', 'application', name, text, '--overwrite');
  return {
    annotate,
    /** Argo CD stops healing after a failure, such as one while the namespace was terminating. */
    async sync() {
      const isIdle = async () =>
        (await inDefault('get', 'application', name, '-o=jsonpath={.operation}')) === '';
      await namespace.until('Argo CD is idle', isIdle);
      await inDefault(
        'patch',
        'application',
        name,
        '--type=merge',
        '-p',
        '{"operation":{"sync":{}}}',
      );
    },
    token: (await inDefault('create', 'token', name)).trim(),
    annotations: () => inDefault('get', 'application', name, '-o=jsonpath={.metadata.annotations}'),
    push: (web: readonly object[]) => (commit(web), annotate('argocd.argoproj.io/refresh=hard')),
    remove: () => inDefault('delete', `application/${name}`, `serviceaccount/${name}`),
  };
}

function withToken({ kubeconfig }: Api, file: string, token: string): Api {
  const config = JSON.parse(readFileSync(kubeconfig, 'utf8')) as { users: { user: object }[] };
  config.users[0]!.user = { token };
  writeFileSync(file, JSON.stringify(config));
  return new Api(file);
}

const marksOf = (namespace: TestNamespace, claim: string) =>
  namespace.claim(claim)?.metadata.annotations ?? {};

function isBeingWritten(namespace: TestNamespace, claim: string): boolean {
  const marks = marksOf(namespace, claim);
  return (
    'ordinal.dev/incomplete' in marks ||
    ('ordinal.dev/restoring' in marks && !('ordinal.dev/restored-uid' in marks))
  );
}

/** Collects the pods that have a node while one of their PVCs is being written. */
function watchEarlyStarts(namespace: TestNamespace) {
  const early = new Set<string>();
  const isEarly = ({ metadata, spec, status }: Pod) =>
    !metadata.name?.startsWith('ordinal-') &&
    !!spec?.nodeName &&
    !/Succeeded|Failed/.test(status?.phase ?? '') &&
    (spec.volumes ?? []).some((volume) =>
      isBeingWritten(namespace, volume.persistentVolumeClaim?.claimName ?? ''),
    );
  const timer = setInterval(() => namespace.podNames(isEarly).forEach((pod) => early.add(pod)), 50);
  return { early, stop: () => clearInterval(timer) };
}

function databaseIn(namespace: TestNamespace) {
  const sql = (pod: string, query: string) =>
    namespace.shell(pod, `psql -h /tmp -U postgres -Atc "${query}"`, 'postgresql');
  const write = async (query: string) => await sql(await primaryOf(namespace), query);
  const allShow = (query: string, expected: number) =>
    namespace.until(`each member answers ${expected} to ${query}`, async () => {
      if (!MEMBERS.every((pod) => isRunning(namespace.pod(pod)))) return false;
      const answers = await Promise.all(MEMBERS.map((pod) => sql(pod, query).catch(String)));
      return answers.every((answer) => answer === `${expected}`);
    });
  return { write, allShow };
}

/** A pod that names its node cannot be kept pending, so Argo CD has to be suspended. */
async function recoverPinned(
  { namespace, location }: { namespace: TestNamespace; location: string },
  argo: Awaited<ReturnType<typeof deployWithArgoCd>>,
  expectBackedUp: () => Promise<void>,
) {
  const [claim, deployment] = deploymentIn(namespace) as [object, { spec: { template: Pod } }];
  Object.assign(deployment.spec.template.spec!, { nodeName: namespace.cluster.nodes[0] });
  const unpinned = namespace.podNames().find((pod) => pod.startsWith('web-'))!;
  await argo.push([claim, deployment]);
  await namespace.until('the pod is replaced', () => !namespace.pod(unpinned));
  await inWeb(namespace, 'rm -r /data/pages');
  const web = { namespace, location, word: 'deploy/web' };
  await expect(namespace.ordinal('restore', web.location, web.word, '--in-place')).rejects.toThrow(
    `kubectl patch applications.argoproj.io ${namespace.name} -n default`,
  );
  await restoreTwice(web, ['--in-place', '--suspend'], () => isBeingWritten(namespace, 'files'));
  await expectBackedUp();
  expect(await argo.annotations()).not.toMatch(/skip-reconcile|suspended-for/);
  await expect(namespace.ordinal('reassign', 'pvc/files', '--to=other')).rejects.toThrow(
    'Argo CD Application',
  );
}

export const argoCdScenario: Scenario = {
  name: 'argo-cd',
  alsoWithRestic: true,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  timeoutMs: 1_800_000,
  images: ['postgresql', 'node'],
  // PostgreSQL rewrites its own files, so its members are asked for their rows instead.
  changing: /^postgresql\/(?!PG_VERSION$)/,
  async run({ cluster, namespace, directory, location, afterwards }) {
    const argo = await deployWithArgoCd(namespace);
    const { early, stop } = watchEarlyStarts(namespace);
    afterwards(() => argo.remove().finally(stop));
    const tenant = withToken(cluster.api, join(directory, 'kubeconfig'), argo.token);
    const backups = `${location}/backups`;
    const word = `namespace/${namespace.name}`;
    const { write, allShow } = databaseIn(namespace);
    const isWriting = (claim: string) => () => isBeingWritten(namespace, claim);

    await allShow('select 1', 1);
    await write(CREATE_TABLES);
    await allShow('select count(*) from ledger', ROWS);
    const checksum = await inWeb(namespace, `${FILL}; ${CHECKSUM}`);
    const report = await namespace.ordinal('backup', backups, word, ...TIMEOUT);
    const good = /^\d\S+(?=:)/m.exec(report)?.[0];
    let beat = 0;
    const expectBackedUp = async () => {
      await allShow('select count(*) from ledger', ROWS);
      // Patroni labels the primary a moment before it has been promoted.
      const update = `update beat set n = ${++beat}`;
      await namespace.until(
        'the primary takes a write',
        async () => await write(update).catch(() => false),
      );
      await allShow('select n from beat', beat);
      expect(await inWeb(namespace, CHECKSUM)).toBe(checksum);
      expect([...early]).toEqual([]);
      await namespace.until(
        'no helper is left',
        () => !namespace.podNames().join().includes('ordinal-'),
      );
    };

    // Somebody deletes rows and files.
    await write('delete from ledger where id > 100');
    await inWeb(namespace, 'rm -r /data/pages');
    const fromNewest = { namespace, location: backups, word, api: tenant };
    await restoreTwice(fromNewest, ['--in-place'], isWriting('files'));
    await expectBackedUp();

    // Argo CD recreates the deleted namespace, empty, and the schedule backs that up.
    await deleteNamespace(namespace);
    await argo.sync();
    await allShow(`select count(*) from pg_tables where tablename = 'ledger'`, 0);
    await inWeb(namespace, 'test ! -e /data/pages');
    await namespace.ordinal('backup', backups, word, '--keep=1', ...TIMEOUT);
    await expect(namespace.ordinal('restore', backups, word, '--in-place')).rejects.toThrow(good);
    const fromGood = { namespace, location: `${backups}/${good}`, word };
    await restoreTwice(
      { ...fromGood, api: tenant },
      ['--in-place'],
      isWriting('data-postgresql-0'),
    );
    await expectBackedUp();

    // Argo CD notices the deleted namespace only when the restore has begun.
    await argo.annotate(`${SKIP}=true`);
    await deleteNamespace(namespace);
    const meanwhile = async () => {
      await argo.annotate(`${SKIP}-`);
      await namespace.until('Argo CD has created the set', () => !!namespace.pod('postgresql-0'));
    };
    await restoreTwice({ ...fromGood, meanwhile }, [], isWriting('data-postgresql-0'));
    await expectBackedUp();

    await recoverPinned(fromGood, argo, expectBackedUp);
  },
};
