// `ordinal plan` beside the real kubectl: what it foretells is what applying does.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { skipFor } from '../../../src/cluster/node/runtime/skip-reasons.fixture.ts';
import {
  clusterRoleBindings,
  clusterRoles,
  statefulSets,
} from '../../../src/core/api/resources.ts';
import { systemClock } from '../../../src/core/base/clock.ts';
import { objectsOf } from '../../../src/core/client/manifest-objects.ts';
import { startControlPlane, type ControlPlane } from '../../../src/testing.ts';
import { forecast } from '../../../src/tools/explain/forecast.ts';
import { kubectlPath, noKubectl, runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-plan-'));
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

const manifest = (variables: readonly string[], serviceName = 'web') => `
apiVersion: v1
kind: Service
metadata: {name: ${serviceName}}
spec: {clusterIP: None, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  serviceName: ${serviceName}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: c
          image: none
          env: [${variables.map((name) => `{name: ${name}, value: x}`).join(', ')}]
`;

const plan = (text: string) =>
  forecast(plane.client, objectsOf(text, 'test'), { clock: systemClock, namespace: 'default' });

describe('after kubectl apply', skipFor(noKubectl), () => {
  const apply = (stdin: string) =>
    runCommand([kubectlPath ?? '', 'apply', '-f', '-'], { env, stdin });

  test('plan reports no change, and forecasts the next change before it is applied', async () => {
    expect(await plan(manifest(['A', 'B']))).toMatchObject([
      { change: 'create' },
      { change: 'create' },
    ]);
    const name = { namespace: 'default', name: 'web' };
    await expect(plane.client.resource(statefulSets).get(name)).rejects.toThrow('not found');

    await apply(manifest(['A', 'B']));
    expect(await plan(manifest(['A', 'B']))).toMatchObject([
      { change: 'none' },
      { change: 'none' },
    ]);
    // A field of somebody else is no difference.
    const body = { metadata: { annotations: { by: 'hand' } } };
    await plane.client.resource(statefulSets).patch(name, { type: 'merge', body });
    const [, next] = await plan(manifest(['B', 'C']));
    expect(next?.fields.map(({ field }) => field)).toEqual([
      'spec.template.spec.containers[c].env[A]',
      'spec.template.spec.containers[c].env[C]',
    ]);
    await apply(manifest(['B', 'C']));
    expect(await plan(manifest(['B', 'C']))).toMatchObject([
      { change: 'none' },
      { change: 'none' },
    ]);
  });

  test('plan offers a workaround for a refused change, or exits with 1', async () => {
    expect(await plan(manifest(['B', 'C'], 'other'))).toMatchObject([
      { change: 'create' },
      { change: 'refused', immutable: ['spec.serviceName'] },
    ]);
    const stdin = manifest(['B', 'C']).replace('image: none', 'image: ""');
    const { code, stdout } = await ordinal(['plan', '-f', '-', '-o', 'json'], { env, stdin });
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject([{ change: 'none' }, { change: 'refused' }]);
  });

  test('the forecast of a recreated set lacks what was changed by hand', async () => {
    const text = (service: string) =>
      manifest([], service).replace('{name: web}', '{name: edited}');
    await apply(text('a'));
    const body = { spec: { replicas: 3, template: { metadata: { annotations: { by: 'hand' } } } } };
    const name = { namespace: 'default', name: 'edited' };
    await plane.client.resource(statefulSets).patch(name, { type: 'merge', body });
    const [, set] = await plan(text('b'));
    expect(set?.rollout?.replicas).toBe(1);
    expect(set?.wayAround?.[0]?.how).toContain('first set replicas to 3');
    expect(set?.fields.map(({ field }) => field).join()).toMatch(/template.metadata.annotations/);
  });

  test('the forecast of an expanded set keeps what was changed by hand', async () => {
    const text = (size: string) => `${manifest([]).replaceAll('web', 'grown')}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: ${size}}}}`;
    await apply(text('1Gi'));
    const body = { metadata: { labels: { by: 'hand' } }, spec: { replicas: 3 } };
    const name = { namespace: 'default', name: 'grown' };
    await plane.client.resource(statefulSets).patch(name, { type: 'merge', body });
    const [, set] = await plan(text('2Gi'));
    expect(set?.wayAround?.[0]?.commands).toEqual([expect.stringContaining('ordinal expand')]);
    expect(set?.rollout?.replicas).toBe(3);
    expect(set?.fields).toMatchObject([{ from: '1Gi', to: '2Gi' }]);
  });

  test('names the field of an invalid quantity', async () => {
    const stdin =
      '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, spec: {resources: {requests: {storage: 10GB}}}}';
    const { stdout } = await ordinal(['plan', '-f', '-'], { env, stdin });
    expect(stdout).toContain('spec.resources.requests.storage: Invalid value: "10GB": must be');
  });

  test.each([
    ['a misspelt field', '  replcas: 3', 'unknown field "spec.replcas"'],
    ['an invalid immutable field', '  podManagementPolicy: Paralel', 'Paralel'],
    [
      'an immutable field and an invalid one',
      '  podManagementPolicy: Parallel\n  minReadySeconds: -1',
      '-1',
    ],
  ])('does not advise deleting the set for %s', async (_, lines, cause) => {
    const stdin = manifest(['B', 'C']).replace('  serviceName:', `${lines}\n  serviceName:`);
    const { code, stdout } = await ordinal(['plan', '-f', '-'], { env, stdin });
    expect(stdout).toContain(cause);
    expect(stdout).not.toMatch(/kubectl.* delete|map\[/);
    expect(code).toBe(1);
  });

  test('plan works for a read-only user without server validation, and prints no Secret value', async () => {
    const apiGroup = 'rbac.authorization.k8s.io';
    await plane.client.resource(clusterRoles).create({
      apiVersion: `${apiGroup}/v1`,
      kind: 'ClusterRole',
      metadata: { name: 'reader' },
      rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list'] }],
    });
    await plane.client.resource(clusterRoleBindings).create({
      apiVersion: `${apiGroup}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: 'reader' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'reader' },
      subjects: [{ apiGroup, kind: 'User', name: 'jane' }],
    });
    const secret = (value: string) =>
      `apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {password: ${value}}\n`;
    await apply(secret('hunter2'));
    const path = join(folder, 'jane');
    writeFileSync(
      path,
      plane.kubeconfig.replace(/^( +)client-certificate-data:/m, '$1as: jane\n$&'),
    );
    const stdin = `${secret('hunter3')}---${manifest(['B', 'C'])}`;
    const { code, stdout } = await ordinal(['plan', '--kubeconfig', path, '-f', '-'], { stdin });
    expect(code).toBe(2);
    expect(stdout).toContain(
      'not validated by the API server: you have no permission to change it',
    );
    expect(stdout).toContain('2 other objects are unchanged');
    expect(stdout).not.toContain('hunter');
  });
});
