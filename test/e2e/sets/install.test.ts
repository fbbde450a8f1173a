// The controller as pods in a cluster: the image that the project builds, and the manifests and the
// chart of `ordinal install`, on a control plane of ours that knows nothing of OrdinalSets.
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import type { Deployment } from '../../../src/core/api/generated/types.ts';
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { VERSION } from '../../../src/core/base/version.ts';
import { objectsOf } from '../../../src/core/client/manifest-objects.ts';
import { runCommand } from '../support/kubectl.ts';
import { shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeUnless, describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { manifestOfPage } from '../support/shown-output.ts';

const BYTES_MAX = 80e6;
const IDENTITIES = '{range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp} {end}';
const hasHelm = (await runCommand(['helm', 'version'], {})).code === 0;
const engine = ['deployment/ordinal-controller', '-n', 'ordinal-system'];

const REFERENCE = 'docs/reference/controller.md';

const denyAll = (namespace: string) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny-all', namespace },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
});

describeWithPods('ordinal install', () => {
  const server = new TestServer('--controllers', '*,-ordinalset,-cassandra,-mongodb');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-install-'));
  const archive = join(folder, 'image.tar');
  const chart = join(folder, 'chart');
  let image = '';
  let manifests = '';
  const helm = async (...args: string[]) => {
    const env = { KUBECONFIG: server.ready.kubeconfig, HOME: folder };
    const result = await runCommand(['helm', ...args, '-n', 'ordinal-system'], { env });
    const state = result.code === 0 ? '' : await server.kubectl('get', 'pods,events', '-A');
    expect(result, state).toMatchObject({ code: 0 });
    return result.stdout;
  };

  beforeAll(async () => {
    const built = ordinal(['image', 'controller', '--output', archive]);
    await Promise.all([server.start(), built]);
    const loaded = await ordinal(['image', 'load', '--data-dir', server.dataDir, archive]);
    image = /loaded (\S+)/.exec(loaded.stdout)?.[1] ?? '';
    manifests = (await ordinal(['install', '--image', image])).stdout;
  });
  afterAll(async () => {
    await server.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  const createSet = (name: string, namespace = 'default') =>
    server.apply({
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: { name, namespace },
      spec: {
        replicas: 2,
        hooks: { leave: { command: ['true'] } },
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { containers: [shell(WAIT_FOR_TERM)] },
        },
      },
    });

  test('serves OrdinalSets as a non-root user, from a small image', async () => {
    expect(statSync(archive).size).toBeLessThan(BYTES_MAX);
    await server.apply(manifests);
    // The controller and the operators of all these tests run under the reference's policy.
    await server.apply(denyAll('ordinal-system'));
    await server.apply(manifestOfPage(REFERENCE, 'name: ordinal-controller,'));
    await server.kubectl('rollout', 'status', ...engine, '--timeout=60s');
    await createSet('served');
    await server.untilField('ordinalset served', '{.status.readyReplicas}', { is: '2' });
    // It may run the hooks of sets in their pods.
    await server.kubectl('scale', 'ordinalset', 'served', '--replicas=1');
    await server.untilField('ordinalset served', '{.status.replicas}', { is: '1' });
    await server.kubectl('delete', 'ordinalset', 'served');
  });

  test('names the same build in the pod template and in the first line of the log', async () => {
    const path = '{.spec.template.metadata.annotations.ordinal\\.dev/build}';
    const build = await server.field(engine.join(' '), path);
    expect(build).toMatch(/^[0-9a-f]{12}$/);
    const log = await server.kubectl('logs', ...engine);
    expect(log).toContain(`ordinal-controller ${VERSION}, build ${build}\n`);
  });

  test('runs the operators from the same image', async () => {
    const options = ['--image', image, '--with', 'cassandra,mongodb', '--replicas=1'];
    const own = objectsOf((await ordinal(['install', ...options])).stdout, 'manifests').filter(
      ({ metadata }) => /cassandra|mongodb/.test(metadata.name ?? ''),
    );
    const list = { apiVersion: 'v1', kind: 'List', items: own };
    await server.apply(list);
    for (const name of ['cassandra', 'mongodb']) {
      const deployment = [`deployment/${name}-operator`, '-n', 'ordinal-system'];
      await server.kubectl('rollout', 'status', ...deployment);
    }
    const shop = { apiVersion: 'databases.ordinal.dev/v1alpha1', metadata: { name: 'shop' } };
    const spec = { version: '5.0.9', storage: '1Gi', repairSchedule: 'weekly' };
    await server.apply({ ...shop, kind: 'Cassandra', spec });
    await server.untilField('cassandra shop', '{..conditions[?(@.type=="Ready")].reason}', {
      is: 'InvalidSpec',
      seconds: 90,
    });
    await server.apply({ ...shop, kind: 'MongoDB', spec: { members: 1, storage: '1Gi' } });
    await server.untilField('ordinalset shop', '{.spec.replicas}', { is: '1', seconds: 90 });
  });

  test(
    "a schedule in a namespace that denies all traffic fails with a hint, and works with the reference's policy",
    { timeout: 400_000 },
    async (context) => {
      skipWithout(context, ['nft']);
      await server.kubectl('create', 'namespace', 'closed');
      await server.apply(denyAll('closed'));
      await createSet('db', 'closed');
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '50Mi' } } };
      const metadata = { name: 'backups', namespace: 'closed' };
      await server.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec });
      const schedule = ['backup', 'pvc/backups', 'oset/db', '-n', 'closed', '--no-verify'];
      const objects = (await ordinal(['integration', ...schedule, '--image', image])).stdout;
      await server.apply(objects);
      const run = async (job: string, outcome: string) => {
        await server.kubectl('create', 'job', job, '--from=cronjob/db-backup', '-n', 'closed');
        await server.untilField(`job ${job} -n closed`, `{.status.${outcome}}`, {
          is: '1',
          seconds: 180,
        });
        return await server.kubectl('logs', `job/${job}`, '--all-containers', '-n', 'closed');
      };
      expect(await run('denied', 'failed')).toContain('allow it with a NetworkPolicy');
      const policy = manifestOfPage(REFERENCE, 'name: ordinal-backup-schedule }');
      await server.apply(policy.replace('metadata: {', 'metadata: { namespace: closed,'));
      await run('allowed', 'succeeded');
      await server.run(['delete', '-f', '-'], { stdin: objects });
      await server.kubectl('delete', 'namespace', 'closed');
    },
  );

  test('gives the built-in roles the same access as to StatefulSets', async () => {
    const canI = async (role: string, ...words: string[]) =>
      (await server.run(['auth', 'can-i', ...words, '--as', role])).stdout.trim();
    for (const role of ['admin', 'edit', 'view']) {
      await server.kubectl(
        'create',
        'rolebinding',
        role,
        `--clusterrole=${role}`,
        `--user=${role}`,
      );
    }
    for (const kind of ['ordinalsets', 'mongodbs', 'cassandras']) {
      await expect.poll(() => canI('admin', 'create', kind)).toBe('yes');
      expect(await canI('edit', 'delete', kind)).toBe('yes');
      expect(await canI('view', 'list', kind)).toBe('yes');
      expect(await canI('view', 'update', kind)).toBe('no');
      expect(await canI('admin', 'update', kind, '--subresource=status')).toBe('no');
    }
  });

  const members = () =>
    server.kubectl('get', 'pods', '-A', '-l', 'app=kept', '-o', `jsonpath=${IDENTITIES}`);
  const uninstall = (...args: string[]) =>
    ordinal(['uninstall', '--kubeconfig', server.ready.kubeconfig, ...args]);
  const installed = () =>
    server.kubectl('get', 'deploy,pdb,rolebinding,lease', '-n', 'ordinal-system', '-o', 'name');

  test('kubectl delete of the manifests keeps the sets, also when it is repeated', async () => {
    await createSet('kept');
    await createSet('kept', 'ordinal-system');
    for (const set of ['ordinalset kept', 'ordinalset kept -n ordinal-system']) {
      await server.untilField(set, '{.status.readyReplicas}', { is: '2' });
    }
    const before = await members();
    const all = (await ordinal(['install', '--image', image, '--with', 'mongodb'])).stdout;
    for (let round = 0; round < 2; round++) {
      const { stderr } = await server.run(['delete', '-f', '-'], { stdin: all });
      expect(stderr.match(/denied request: deleting this (CRD|namespace)/g)).toHaveLength(3);
    }
    expect(await installed()).not.toContain('deployment.apps/ordinal-controller');
    expect(await server.field('mongodb shop', '{.metadata.deletionTimestamp}')).toBe('');

    await server.apply(all);
    await server.kubectl('rollout', 'status', ...engine, '--timeout=60s');
    await createSet('later');
    await server.untilField('ordinalset later', '{.status.readyReplicas}', { is: '2' });
    expect(await members()).toBe(before);
  });

  test('ordinal uninstall keeps CRDs and sets, and removes CRDs only when unused', async () => {
    const before = await members();
    expect((await uninstall('-n', 'default')).stderr).toContain('in namespace ordinal-system');
    expect((await uninstall('--crds')).stderr).toMatch(/still used by .*OrdinalSet default\/kept/);
    expect(await installed()).toContain('deployment.apps/ordinal-controller');

    expect(await uninstall()).toMatchObject({ code: 0 });
    expect(await installed()).toBe('');
    expect(await members()).toBe(before);
    expect(await uninstall()).toMatchObject({ code: 0, stdout: 'Found nothing to remove.\n' });

    const unblock = ['--type=merge', '-p', '{"metadata":{"finalizers":null}}'];
    await server.kubectl('patch', 'mongodb/shop', 'cassandra/shop', ...unblock);
    await server.kubectl('delete', 'mongodbs,cassandras,ordinalsets', '--all', '-A');
    expect(await uninstall('--crds')).toMatchObject({ code: 0 });
    const kinds = 'crd,clusterrole,clusterrolebinding,validatingadmissionpolicy';
    // The embedded cluster has these roles from the start.
    const builtIn = /\/ordinal:(serviceexports|volume(group)?snapshots):(edit|view)$/gm;
    const left = (await server.kubectl('get', kinds, '-o', 'name')).replace(builtIn, '');
    expect(left).not.toMatch(/ordinal|-operator/);

    // A third party's role of the same name stays.
    const foreign = ['clusterrole', 'mongodb-operator'];
    await server.kubectl('create', ...foreign, '--verb=get', '--resource=pods');
    expect((await uninstall()).stdout).toBe('Found nothing to remove.\n');
    await server.kubectl('delete', ...foreign);
  });

  describeUnless(hasHelm ? undefined : 'there is no helm', 'as a chart', () => {
    beforeAll(async () => {
      const written = await ordinal(['install', '--image', image, '--chart', chart]);
      expect(written.stdout).toBe(
        `helm install ordinal ${chart} --namespace ordinal-system --create-namespace\n`,
      );
    });

    test.each(['ordinalset', 'statefulset', 'statefulset,ordinalset'])(
      'the chart renders the same objects as ordinal install for %s',
      async (chosen) => {
        const same = await ordinal(['install', '--image', image, '--kinds', chosen]);
        const rendered = await helm('template', 'ordinal', chart, '--set', `kinds={${chosen}}`);
        const [namespace, ...wanted] = objectsOf(same.stdout, 'manifests');
        expect(namespace?.kind).toBe('Namespace');
        expect(byName(objectsOf(rendered, 'chart'))).toEqual(byName(wanted));
      },
    );

    test('the chart renders the same operators as ordinal install', async () => {
      const options = ['install', '--image', image, '--with', 'cassandra'];
      await ordinal([...options, '--chart', `${chart}-with`]);
      const rendered = await helm('template', 'ordinal', `${chart}-with`);
      const [, ...wanted] = objectsOf((await ordinal(options)).stdout, 'manifests');
      expect(byName(objectsOf(rendered, 'chart'))).toEqual(byName(wanted));
    });

    test('takes a priority class, arguments and a node affinity, and still prefers different nodes', async () => {
      const values = ['priorityClassName=high', 'extraArgs={--workers=5}'].join();
      const affinity = ['--set-json', 'affinity={"nodeAffinity":{}}'];
      const rendered = await helm('template', 'ordinal', chart, '--set', values, ...affinity);
      const deployment = objectsOf(rendered, 'chart').find(({ kind }) => kind === 'Deployment');
      const pod = (deployment as Deployment).spec?.template.spec;
      expect(pod?.priorityClassName).toBe('high');
      expect(pod?.containers[0]?.args?.at(-1)).toBe('--workers=5');
      expect(Object.keys(pod?.affinity ?? {})).toEqual(['nodeAffinity', 'podAntiAffinity']);
    });

    test('can be installed and upgraded, and uninstalling it keeps the OrdinalSets', async () => {
      await helm('install', 'ordinal', chart, '--create-namespace', '--wait');
      await createSet('charted');
      await server.untilField('ordinalset charted', '{.status.readyReplicas}', { is: '2' });
      const one = ['--set', 'replicas=1,nodeSelector.kubernetes\\.io/os=linux'];
      await helm('upgrade', 'ordinal', chart, ...one, '--wait');
      expect(await server.field(engine.join(' '), '{.status.readyReplicas}')).toBe('1');
      expect((await uninstall()).stderr).toContain('helm uninstall ordinal');
      await helm('uninstall', 'ordinal', '--wait');
      expect(await server.kubectl('get', 'ordinalsets', '-o', 'name')).toContain('charted');
    });

    test('the chart refuses unknown values, and is not written into a folder that is not empty', async () => {
      const command = ['helm', 'template', chart, '--set', 'replica=1'];
      expect((await runCommand(command, {})).stderr).toMatch(/replica/);
      const again = await ordinal(['install', '--image', image, '--chart', chart]);
      expect(again).toMatchObject({ code: 1, stdout: '' });
      expect(again.stderr).toContain(`${chart} is not empty`);
    });
  });
});

/** What a chart says more: what helm is to keep, and what nobody has chosen. */
function byName(objects: readonly KubernetesObject[]): Map<string, unknown> {
  const isChosen = (value: unknown) =>
    typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : value !== '';
  const plain = (_: string, value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).filter(([, member]) => isChosen(member)))
      : value;
  return new Map(
    objects.map((object) => {
      const { annotations: _, ...metadata } = object.metadata;
      const name = `${object.kind} ${metadata.name}`;
      return [name, JSON.parse(JSON.stringify({ ...object, metadata }), plain)];
    }),
  );
}
