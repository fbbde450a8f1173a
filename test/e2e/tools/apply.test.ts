// `ordinal apply` on a control plane without pods. test/e2e/package/readme.test.ts runs it with
// pods.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../src/cluster/node/runtime/skip-reasons.fixture.ts';
import { LAST_APPLIED } from '../../../src/core/api/meta/patch/last-applied.ts';
import { configMaps, deployments, statefulSets } from '../../../src/core/api/resources.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { kubectlPath, noKubectl, runCommand } from '../support/kubectl.ts';
import { ordinal, ordinalWords } from '../support/server.ts';
import { inTerminal } from '../support/terminal.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-apply-'));
const env = { KUBECONFIG: join(folder, 'kubeconfig') };
let plane: ControlPlane;

beforeAll(async () => {
  plane = await startControlPlane({ controllers: '' });
  writeFileSync(env.KUBECONFIG, plane.kubeconfig);
});

afterAll(async () => {
  await plane.stop();
  rmSync(folder, { recursive: true });
});

const apply = (stdin: string, ...more: string[]) =>
  ordinal(['apply', '-f', '-', ...more], { env, stdin });
const named = (name: string) => ({ namespace: 'default', name });
const mapOf = (name: string) => plane.client.resource(configMaps).get(named(name));

const map = (name: string, data = '{}') => `apiVersion: v1
kind: ConfigMap
metadata: {name: ${name}}
data: ${data}
`;

const workload = (kind: string, name: string, spec: string) => `apiVersion: apps/v1
kind: ${kind}
metadata: {name: ${name}}
spec:
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec: {containers: [{name: c, image: none}]}
  ${spec}
`;

test(
  'kubectl apply and ordinal apply each remove the fields that the other had applied',
  skipFor(noKubectl),
  async () => {
    const kubectl = (stdin: string) =>
      runCommand([kubectlPath ?? '', 'apply', '-f', '-'], { env, stdin });
    await kubectl(map('turns', '{a: x, b: "<y>"}'));
    const recorded = (await mapOf('turns')).metadata.annotations?.[LAST_APPLIED];
    expect(await apply(map('turns', '{b: "<y>", c: z}'))).toMatchObject({
      stderr: expect.stringMatching(/^applying to context \S+ \(https:.*\n$/),
      stdout: 'configmap/turns configured\n',
    });
    expect((await mapOf('turns')).data).toEqual({ b: '<y>', c: 'z' });
    expect(await kubectl(map('turns', '{b: "<y>"}'))).toMatchObject({ code: 0, stderr: '' });
    expect((await mapOf('turns')).data).toEqual({ b: '<y>' });
    await apply(map('turns', '{a: x, b: "<y>"}'));
    expect((await mapOf('turns')).metadata.annotations?.[LAST_APPLIED]).toBe(recorded);
  },
);

test('switching a Deployment to Recreate removes the defaulted rollingUpdate fields', async () => {
  await apply(workload('Deployment', 'api', ''));
  await apply(workload('Deployment', 'api', 'strategy: {type: Recreate}'));
  const { spec } = await plane.client.resource(deployments).get(named('api'));
  expect(spec?.strategy).toEqual({ type: 'Recreate' });
});

const NAMESPACE = 'apiVersion: v1\nkind: Namespace\nmetadata: {name: new}\n';

test.each([
  ['a misspelt field', workload('StatefulSet', 'a', 'replica: 2'), /input:14: .*"spec.replica"/],
  ['an invalid value', workload('StatefulSet', 'a', 'replicas: -1'), /input:14: .*spec.replicas/],
  ['a missing kind', 'apiVersion: v1\n', /-:6: a document is not an object/],
  ['an unknown kind', map('a').replace('v1', 'example.com/v1'), /input:6: .*has no kind/],
  ['text after a JSON object', '{"apiVersion": "v1"}\n{"kind"', /json: line 7/],
  ['text after a YAML object in braces', '{kind: A}\n{kind: B}', /yaml: line \d/],
  [
    'an object that is too large',
    map('a', `{a: ${'x'.repeat(2_000_000)}}`),
    /input:6: .*(too large|limit)/,
  ],
  ['a name with terminal escapes', map('"a\\e[2J"'), /reject configmap\/a\\x1b/],
  ['a missing namespace', map('a, namespace: none'), /input:6: .*none does not exist/],
  ['annotations that are a text', map('a, annotations: x'), /input:8: .*annotations/],
  [
    'a mistake in a new namespace',
    `${map('a, namespace: new', '[]')}---\n${NAMESPACE}`,
    /input:9: /,
  ],
])('%s is reported with its line, and nothing is applied', async (_, faulty, complaint) => {
  const { code, stderr } = await apply(`${map('first')}---\n${faulty}`);
  expect([code, stderr]).toEqual([1, expect.stringMatching(complaint)]);
  await expect(mapOf('first')).rejects.toThrow('not found');
});

test('if the server rejects an object after the dry run, the error lists the objects already applied', async () => {
  const immutable = `${map('twice', '{a: x}')}immutable: true\n`;
  const { code, stderr } = await apply(
    [immutable, map('twice', '{a: z}'), map('last')].join('---\n'),
  );
  expect(code).toBe(1);
  expect(stderr).toContain(
    'Applied: configmap/twice. Not applied: configmap/twice, configmap/last',
  );
});

test('a CRD is created or updated before its objects, wherever it is listed', async () => {
  const withField = (field: string) => `apiVersion: example.org/v1
kind: Note
metadata: {name: one}
${field}: 9007199254740993
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: notes.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Note, plural: notes}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {${field}: {type: integer}}}}
`;
  expect(await apply(withField('old'))).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/org created\nnote\/one created\n$/),
  });
  expect(await apply(withField('new'))).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/org configured\nnote\/one configured\n$/),
  });
});

test('a manifest with an outdated resourceVersion is refused with its file', async () => {
  await apply(map('exported'));
  const { stderr } = await apply(map('exported, resourceVersion: "1"', '{a: b}'));
  expect(stderr).toMatch(/input:1: .*remove resourceVersion/);
});

test("the server's warnings are printed, and --wait names what it has not awaited", async () => {
  const { stdout, stderr } = await apply(
    `apiVersion: v1
kind: Namespace
metadata: {name: strict, labels: {pod-security.kubernetes.io/warn: restricted}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: load, namespace: strict}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: none}]}}}`,
    '--wait',
  );
  expect(stderr).toContain('warning: job/load: would violate PodSecurity "restricted:latest"');
  expect(stdout).toContain('did not wait for job/load');
});

test('a set whose name the other kind has is refused, and the advised kind is applied', async () => {
  await apply((await ordinal(['install', '--image', 'localhost/none:1'])).stdout);
  const stateful = workload('StatefulSet', 'twin', '');
  const withType = (apiVersion = '', kind = '') =>
    stateful.replace(/^.*\n.*/, `${apiVersion}\n${kind}`);
  await apply(withType('apiVersion: apps.ordinal.dev/v1alpha1', 'kind: OrdinalSet'));
  const [, apiVersion, kind] =
    /write "(.*?)" and "(.*?)"/.exec((await apply(stateful)).stderr) ?? [];
  await expect(plane.client.resource(statefulSets).get(named('twin'))).rejects.toThrow('not found');
  expect((await apply(withType(apiVersion, kind))).stdout).toBe('ordinalset/twin unchanged\n');
});

/** Applies a set of three members whose scale-down deletes PVCs. */
async function setThatDeletes(name: string) {
  const set = (replicas: number) =>
    workload(
      'StatefulSet',
      name,
      `replicas: ${replicas}
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`,
    );
  const replicas = async () =>
    (await plane.client.resource(statefulSets).get(named(name))).spec?.replicas;
  // No controller runs here, so the members are applied too.
  const member = (ordinal: number) => `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-${name}-${ordinal}}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
  volumeName: ${name}${ordinal}
---
apiVersion: v1
kind: Pod
metadata: {name: ${name}-${ordinal}, labels: {app: ${name}}}
spec:
  containers: [{name: c, image: none}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-${name}-${ordinal}}}]
`;
  const account = 'apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: default}\n';
  await apply(account);
  await apply(`${set(3)}${[0, 1, 2].map(member).join('')}`);
  return { set, replicas };
}

test('a scale-down that deletes PVCs needs --allow-data-loss', async () => {
  const { set, replicas } = await setThatDeletes('db');
  expect((await apply(set(2))).stderr).toContain('[ORD_APPLY_DATA_LOSS]');
  expect(await replicas()).toBe(3);
  expect((await apply(set(2), '--allow-data-loss')).code).toBe(0);
  expect(await replicas()).toBe(2);
});

test('a terminal is asked before a loss, unless standard input has the manifests', async (context) => {
  skipWithout(context, ['script']);
  const { set, replicas } = await setThatDeletes('asked');
  const file = join(folder, 'smaller.yaml');
  writeFileSync(file, set(2));
  const start = (...argv: string[]) =>
    inTerminal(argv, { env, directory: folder, rows: 40, cols: 200 });
  const piped = start('sh', '-c', 'cat "$0" | "$@" apply -f -', file, ...ordinalWords);
  await piped.shows('[ORD_APPLY_DATA_LOSS]');
  expect(await piped.ended()).toBe(1);
  const answer = async (text: string) => {
    const terminal = start(...ordinalWords, 'apply', '-f', file);
    await terminal.shows(/PVC data-asked-2 .*Continue\? \[y\/N\]/s);
    terminal.type(`${text}\n`);
    return { code: await terminal.ended(), replicas: await replicas() };
  };
  expect(await answer('n')).toEqual({ code: 1, replicas: 3 });
  expect(await answer('y')).toEqual({ code: 0, replicas: 2 });
});

test('changing the mount path of a PVC is refused without --allow-data-loss', async () => {
  const set = (path: string) =>
    workload(
      'StatefulSet',
      'moved',
      'volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]',
    ).replace('image: none', `$&, volumeMounts: [{name: data, mountPath: ${path}}]`);
  const claim = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-moved-0}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`;
  await apply(`${claim}\n---\n${set('/data')}`);
  expect((await apply(set('/other'))).stderr).toContain('[ORD_APPLY_DATA_LOSS]');
});

test('--wait prints the answer of why and fails if the rollout does not finish', async () => {
  const result = await apply(workload('StatefulSet', 'late', ''), '--wait', '--timeout', '1s');
  expect(result).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('statefulset/late in default: 0 of 1 ready'),
    stderr: expect.stringContaining('[ORD_TIMEOUT]'),
  });
});

test('without a cluster, the message says how to start one', async () => {
  const stopped = await startControlPlane({ controllers: '' });
  const file = join(folder, 'stopped');
  writeFileSync(file, stopped.kubeconfig);
  await stopped.stop();
  const { stderr } = await apply(map('a'), '--kubeconfig', file);
  expect(stderr).toMatch(/cannot reach context .* up --detach/);
});
