// Three common incidents, handled with the printed commands by a user who has permissions only in
// the namespace: a deleted object, an upgrade that damages data, and a namespace in deletion.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { TIMEOUT } from './backups.ts';
import { outputOf, type Api } from './cluster.ts';
import { createNamespace, hardening } from './profiles.ts';
import { adminOf } from './refreshes.ts';
import { apiOf } from './retained-copies.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
import { headlessService, manifestOf, sized, SLEEP, TestSet, withMemory } from './test-set.ts';

const common = { profiles: ['hardened'], withoutController: true, onlyInFullRun: true } as const;

async function type({ directory, location }: Stage, user: Api, line: string): Promise<string> {
  const script = `words=("$@"); ordinal() { "\${words[@]}" "$@"; }; ${line}`;
  const env = { ...user.variablesFor([location]), HOME: directory };
  const argv = ['bash', '-ec', script, 'bash', ...ordinalWords];
  return outputOf([line], await runCommand(argv, { env, cwd: directory, timeoutMs: 420_000 }));
}

function commandAfter(words: string, output: string): string {
  const [, command] = new RegExp(`${words}[^\`]*\`([^\`]+)\``).exec(output) ?? [];
  if (!command) throw new Error(`no command follows "${words}" in: ${output}`);
  return command;
}

const restorer =
  ({ location, namespace }: Stage, user: Api) =>
  (...args: string[]) =>
    user.tryOrdinal(['restore', location, ...args, '-n', namespace.name, ...TIMEOUT]);

const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'front' },
  spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
};
const secretWith = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'login' },
  stringData: { password },
});

const deletedObject: Scenario = {
  ...common,
  name: 'deleted-object',
  alsoWithRestic: true,
  images: ['node'],
  async run(stage) {
    const { namespace, db, location } = stage;
    const whole = `namespace/${namespace.name}`;
    const tenant = await adminOf(stage, namespace);
    const restore = restorer(stage, tenant);
    const deleteIngress = () => namespace.kubectl('delete', 'ingress/front');
    const backend = () => namespace.kubectl('get', 'ingress/front', '-o=jsonpath={..service.name}');
    await db.start(1);
    const idle = new TestSet(namespace, 'idle');
    await idle.apply({});
    await idle.running([0]);
    await idle.shell(0, 'echo apples >/tmp/notes');
    await namespace.apply([INGRESS, secretWith('first-password')]);
    await namespace.ordinal('backup', location, whole, ...TIMEOUT);
    await db.writeData([0]);
    const untouched = db.identities([0]);

    await deleteIngress();
    expect((await restore('ing/front', '--dry-run')).stdout).toMatch(/^create +Ingress /m);
    await expect(backend()).rejects.toThrow('NotFound');
    expect(await restore('ingress/front')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^restored Ingress \S+\/front from backup \d{8}T/),
    });
    expect(await backend()).toBe('web');

    await deleteIngress();
    const refused = await restore(whole);
    expect(refused.stderr).toMatch(/these objects are missing: Ingress \S+\/front /);
    await type(stage, tenant, commandAfter('without the data', refused.stderr));
    expect(await backend()).toBe('web');

    await namespace.apply([secretWith('second-password')]);
    const existing = await restore('secret/login');
    expect(existing.stderr).toContain('differs from the backup in data.password');
    expect(existing.stdout + existing.stderr).not.toMatch(/-password|Zmlyc3Qt|c2Vjb25k/);
    await type(stage, tenant, commandAfter('To replace', existing.stderr));
    const stored = await namespace.kubectl('get', 'secret/login', '-o=jsonpath={.data.password}');
    expect(atob(stored)).toBe('first-password');
    expect((await restore('pod/db-0')).stderr).toContain('is controlled by StatefulSet db');
    expect(db.identities([0])).toEqual(untouched);
    await db.expectData([0]);

    await deleteIngress();
    const inPlace = await restore(whole, '--in-place', '--min-ready=1s');
    expect(inPlace.code, inPlace.stderr).toBe(0);
    // Its PVC is empty, so it has kept running with the only copy of this file.
    expect(await idle.shell(0, 'cat /tmp/notes')).toBe('apples');
    await type(stage, tenant, commandAfter('has not recreated them: Ingress', inPlace.stderr));
    expect(await backend()).toBe('web');
  },
};

const POSTGRES = 'docker.io/library/postgres:17';
const MIGRATION = 'alter table if exists notes drop column if exists body';

/** The second version of `web`, which has no PVC, keeps dropping a column of its database. */
function writeChart({ cluster, namespace, directory }: Stage, version: 1 | 2): string {
  const { pod, container } = hardening(namespace.profile);
  const user = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  const security = { ...pod.securityContext, ...user, fsGroupChangePolicy: 'OnRootMismatch' };
  const env = [
    { name: 'PGDATA', value: '/data/postgresql' },
    ...['POSTGRES_PASSWORD', 'PGPASSWORD'].map((name) => ({ name, value: 'test' })),
  ];
  const ready = { exec: { command: ['pg_isready', '-h', '127.0.0.1'] }, timeoutSeconds: 10 };
  const database = manifestOf(namespace, 'db', {
    claims: { data: sized('256Mi') },
    pod: { securityContext: security, terminationGracePeriodSeconds: 30 },
    container: {
      image: POSTGRES,
      command: ['docker-entrypoint.sh', 'postgres'],
      env,
      readinessProbe: { ...ready, periodSeconds: 2 },
      ...withMemory('512Mi'),
    },
  });
  const migrate = `while sleep 2; do psql -h db -U postgres -c '${MIGRATION}'; done &`;
  const main = {
    name: 'main',
    image: version === 1 ? cluster.shellImage : POSTGRES,
    command: ['sh', '-c', version === 1 ? SLEEP : `${migrate} ${SLEEP}`],
    env,
    ...withMemory('64Mi'),
    ...container,
  };
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { ...pod, containers: [main] } };
  const spec = { selector: { matchLabels: labels }, template };
  const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec };
  const path = join(directory, `chart-${version}`);
  mkdirSync(join(path, 'templates'), { recursive: true });
  writeFileSync(join(path, 'Chart.yaml'), `{apiVersion: v2, name: notes, version: ${version}.0.0}`);
  const documents = [headlessService('db'), database, web].map((object) =>
    JSON.stringify(object, null, 1),
  );
  writeFileSync(join(path, 'templates/all.yaml'), documents.join('\n---\n'));
  return path;
}

const damagingUpgrade: Scenario = {
  ...common,
  name: 'damaging-upgrade',
  needsRealCluster: true,
  needsHelm: true,
  images: ['postgres', 'node'],
  changing: /^(?!.*PG_VERSION$)/,
  async run(stage) {
    const { namespace, db, location } = stage;
    const tenant = await adminOf(stage, namespace);
    const restore = () => restorer(stage, tenant)('release/notes', '--in-place', '--min-ready=5s');
    const sql = (query: string) => db.shell(0, `psql -U postgres -Atc "${query}"`);
    const install = (version: 1 | 2) =>
      type(
        stage,
        tenant,
        `helm upgrade --install notes ${writeChart(stage, version)} -n ${namespace.name}`,
      );
    const awaitDamage = () =>
      namespace.until('the column is dropped', async () => (await sql('table notes')) === 'order');
    await install(1);
    await db.running([0]);
    await sql("create table notes as select 'order' title, 'apples' body");
    await namespace.ordinal('backup', location, 'release/notes', ...TIMEOUT);
    await install(2);
    await awaitDamage();

    const { code, stderr } = await restore();
    expect(code, stderr).toBe(0);
    expect(stderr).toMatch(/Deployment \S+\/web has \S+postgres:17, but had \S+busybox/);
    await awaitDamage();

    const rollback = commandAfter('roll back first', stderr);
    expect(rollback).toBe(`helm rollback notes 1 -n ${namespace.name}`);
    await type(stage, tenant, rollback);
    await namespace.until('only the earlier version of web runs', () => {
      const pods = namespace
        .podNames()
        .filter((name) => name.startsWith('web-'))
        .map((name) => namespace.pod(name));
      return (
        pods.length === 1 && isRunning(pods[0]) && pods[0].spec?.containers[0]?.image !== POSTGRES
      );
    });
    expect(await restore()).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('but had'),
    });
    expect(await sql('table notes')).toBe('order|apples');
  },
};

const FINALIZER = 'example.com/cleanup';

const terminatingNamespace: Scenario = {
  ...common,
  name: 'terminating-namespace',
  images: ['node'],
  async run(stage) {
    const { cluster, namespace, db, location, directory, otherNamespace } = stage;
    // The deletion takes a tenant's account and RoleBinding with it. This account is elsewhere, and
    // its RoleBinding is among the objects that the namespace waits for.
    const home = await otherNamespace();
    await home.kubectl('create', 'serviceaccount', 'tenant');
    const tenant = await apiOf(
      cluster,
      ['tenant', '-n', home.name],
      join(directory, 'tenant.kubeconfig'),
    );
    const restore = () => restorer(stage, tenant)(db.word);
    const bind = () =>
      namespace.kubectl(
        'create',
        'rolebinding',
        'tenant',
        '--clusterrole=admin',
        `--serviceaccount=${home.name}:tenant`,
      );
    const setFinalizers = (finalizers: string[]) =>
      namespace.kubectl(
        'patch',
        'rolebinding/tenant',
        '--type=merge',
        `--patch=${JSON.stringify({ metadata: { finalizers } })}`,
      );
    await db.start(1);
    await namespace.ordinal('backup', location, db.word, ...TIMEOUT);
    await bind();
    await setFinalizers([FINALIZER]);
    try {
      await namespace.kubectl('delete', 'namespace', namespace.name, '--wait=false');
      const { code, stderr } = await restore();
      expect([code, stderr]).toEqual([1, expect.stringContaining('is still being deleted')]);
      expect(stderr).not.toContain('--in-place');
      await namespace.until('the restore names the finalizer', async () =>
        (await restore()).stderr.includes(FINALIZER),
      );
      expect(await type(stage, tenant, commandAfter('if it stays', stderr))).toContain(FINALIZER);
    } finally {
      await setFinalizers([]);
    }
    await namespace.kubectl(
      'wait',
      '--for=delete',
      `namespace/${namespace.name}`,
      '--timeout=180s',
    );
    await createNamespace(cluster, namespace.name, namespace.profile);
    await bind();
    const { code, stderr } = await restore();
    expect(code, stderr).toBe(0);
    await db.running([0]);
    await db.expectData([0]);
  },
};

export const incidentScenarios = [deletedObject, damagingUpgrade, terminatingNamespace];
