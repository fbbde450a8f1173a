// `ordinal why` as users call it: as a command, as a plugin of kubectl, and with few permissions.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { skipFor } from '../../../src/cluster/node/runtime/skip-reasons.fixture.ts';
import {
  clusterRoles,
  pods,
  roleBindings,
  services,
  statefulSets,
} from '../../../src/core/api/resources.ts';
import { systemClock } from '../../../src/core/base/clock.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import type { Explanation } from '../../../src/tools/explain/plan/reason.ts';
import { why } from '../../../src/tools/explain/why.ts';
import { kubectlPath, noKubectl, runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';
import { until } from '../support/until.ts';

const RBAC = 'rbac.authorization.k8s.io';
const folder = mkdtempSync(join(tmpdir(), 'ordinal-why-'));
const kubeconfig = join(folder, 'kubeconfig');
let plane: ControlPlane;

beforeAll(async () => {
  plane = await startControlPlane({ controllers: '*,scheduler' });
  writeFileSync(kubeconfig, plane.kubeconfig);
  const labels = { app: 'web' };
  await plane.client.resource(statefulSets).create({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      serviceName: 'web',
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'none' }] } },
    },
  });
  const name = { name: 'web-0', namespace: 'default' };
  await until('web-0 is refused by the scheduler', async () => {
    const pod = await plane.client
      .resource(pods)
      .get(name)
      .catch(() => undefined);
    return pod?.status?.conditions?.some(({ type }) => type === 'PodScheduled') === true;
  });
});

afterAll(async () => {
  await plane.stop();
  rmSync(folder, { recursive: true });
});

const environment = { KUBECONFIG: kubeconfig };

test('the command names each member, what it waits for and since when', async () => {
  const { stdout, stderr } = await ordinal(['why', 'sts/web'], { env: environment });
  expect(stderr).toBe('');
  expect(stdout.split('\n').map((line) => line.replace(/for \d+s/, 'for N s'))).toEqual([
    'statefulset/web in default: 0 of 3 ready',
    '  web-0    pending for N s',
    '           no nodes available to schedule pods',
    '           → make sure that at least one node is ready:',
    expect.stringMatching(kubectlPath ? /^ {13}kubectl get nodes$/ : /ordinal\S* get nodes$/),
    '  web-1…2  missing',
    '           web-0 must be ready first: the set starts its pods in order',
    '',
  ]);
});

test('why also works as a kubectl plugin', skipFor(noKubectl), async () => {
  const plugins = join(folder, 'bin');
  mkdirSync(plugins);
  const program = fileURLToPath(new URL('../../../bin/ordinal.js', import.meta.url));
  symlinkSync(program, join(plugins, 'kubectl-ordinal'));
  const env = { ...environment, PATH: [plugins, process.env['PATH']].join(delimiter) };
  const words = [kubectlPath ?? '', 'ordinal', 'why', 'pod', 'web-2', '-o', 'json'];
  const { stdout } = await runCommand(words, { env });
  const [explanation] = JSON.parse(stdout) as Explanation[];
  expect(explanation?.members.map(({ object }) => object)).toEqual(['Pod/web-2', 'Pod/web-0']);
});

test('why names the resources that the user may not read, and explains the rest', async () => {
  const apiGroup = RBAC;
  await plane.client.resource(clusterRoles).create({
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: { name: 'looks-on' },
    rules: [
      { apiGroups: ['', 'apps'], resources: ['pods', 'statefulsets', 'events'], verbs: ['list'] },
    ],
  });
  await plane.client.resource(roleBindings).create({
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata: { name: 'looks-on', namespace: 'default' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'looks-on' },
    subjects: [{ apiGroup, kind: 'User', name: 'jane' }],
  });
  const path = join(folder, 'jane');
  writeFileSync(path, plane.kubeconfig.replace(/^( +)client-certificate-data:/m, '$1as: jane\n$&'));
  const { stdout } = await ordinal(['why', 'web', '--kubeconfig', path], {});
  expect(stdout).toContain(
    'the scheduler reports that no node fits: no nodes available to schedule pods',
  );
  expect(stdout).toMatch(
    /^You have no permission to read .*nodes.*, so the explanation may be incomplete\.$/m,
  );
});

test('why fails with ORD_WHY_WHAT for an unsupported kind', async () => {
  const { code, stderr } = await ordinal(['why', 'configmap/web'], { env: environment });
  expect(code).toBe(1);
  expect(stderr).toContain('ORD_WHY_WHAT');
});

test.each([
  ['svc/kubernetes', 'service/kubernetes in default: no selector'],
  ['Services kubernetes', 'service/kubernetes in default'],
  ['kubernetes', 'service/kubernetes in default'],
  ['statefulsets.v1.apps/web', 'statefulset/web in default'],
  ['crd/ordinalsets.apps.ordinal.dev', 'OrdinalSet is served'],
  ['hpa', 'no horizontalpodautoscalers were found'],
])('why %s finds the object', async (words, said) => {
  const { stdout } = await ordinal(['why', ...words.split(' ')], { env: environment });
  expect(stdout).toContain(said);
});

test('why without an object reports the problems in the namespace', async () => {
  await plane.client.resource(services).create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'front', namespace: 'default' },
    spec: { selector: { app: 'wbe' }, ports: [{ port: 80 }] },
  });
  const { stdout } = await ordinal(['why', '-o', 'json'], { env: environment });
  expect(JSON.parse(stdout)).toMatchObject([
    { object: 'StatefulSet/web', severity: 'down' },
    { object: 'Service/front', waits: [{ reason: 'SelectorMatchesNothing' }] },
  ]);
});

test("the library's why() works with any client", async () => {
  const options = { clock: systemClock, namespace: 'default' };
  expect(await why(plane.client, options)).toMatchObject([{ object: 'StatefulSet/web' }]);
  const object = { kind: 'StatefulSet', name: 'db' } as const;
  await expect(why(plane.client, { ...options, object })).rejects.toThrow(
    'statefulsets.apps "db" not found',
  );
});
