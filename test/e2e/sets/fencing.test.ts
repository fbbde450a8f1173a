// Fenced members with real pods on two nodes: who can't renew the lease writes no more, and nobody
// writes before the other has stopped.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { shell } from '../support/manifests.ts';
import { describeWithPods, ordinal, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

const rights = (name: string) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'RoleBinding',
  metadata: { name },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'leases' },
  subjects: [{ kind: 'ServiceAccount', name: 'default' }],
});

describeWithPods('fencing', () => {
  const server = new TestServer('--nodes', '2', '--node-monitor-grace-period', '12s');
  const shared = mkdtempSync(join(tmpdir(), 'fencing-'));
  beforeAll(async () => {
    await server.start();
    const verbs = '--verb=get,create,update';
    await server.kubectl(
      'create',
      'role',
      'leases',
      verbs,
      '--resource=leases.coordination.k8s.io',
    );
    await server.apply(rights('members'));
  });
  afterAll(async () => {
    await server.dispose();
    rmSync(shared, { recursive: true, force: true });
  });

  const run = (...args: string[]) => ordinal(args, { env: server.environment });

  /** A set of one member that writes who it is into a file of the machine, and ends slowly. */
  const writer = (name: string) => ({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name },
    spec: {
      replicas: 1,
      fencing: { leaseDurationSeconds: 10 },
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          terminationGracePeriodSeconds: 1,
          tolerations: ['not-ready', 'unreachable'].map((taint) => ({
            key: `node.kubernetes.io/${taint}`,
            effect: 'NoExecute',
            tolerationSeconds: 1,
          })),
          containers: [
            shell(`trap "" TERM; while :; do echo $ME >>/shared/${name}; sleep 0.02; done`, {
              env: [{ name: 'ME', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }],
              volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
            }),
          ],
          volumes: [{ name: 'shared', hostPath: { path: shared } }],
        },
      },
    },
  });
  const written = (name: string) =>
    readFileSync(join(shared, name), 'utf8').split('\n').slice(0, -1);
  const ready = (name: string, is: string) =>
    server.untilField(`ordinalset ${name}`, '{.status.readyReplicas}', { is });

  test('OS-602: a member that can not renew its lease stops until it can', async () => {
    await server.apply(writer('cut'));
    await ready('cut', '1');
    await server.kubectl('delete', 'rolebinding', 'members');
    await ready('cut', '0');
    const before = written('cut').length;
    const waiting = '{.status.containerStatuses[0].state.waiting.reason}';
    await server.untilField('pod cut-0', waiting, { is: 'CreateContainerConfigError' });
    expect(written('cut')).toHaveLength(before);
    await server.apply(rights('members'));
    await ready('cut', '1');
    await until('it writes again', () => written('cut').length > before);
    expect(new Set(written('cut'))).toHaveProperty('size', 1);
  });

  test("OS-605: a member's Lease is deleted when the set is deleted", async () => {
    await server.apply(writer('over'));
    await ready('over', '1');
    await server.kubectl('get', 'lease', 'over-0');
    await server.kubectl('delete', 'ordinalset', 'over');
    await server.kubectl('wait', '--for=delete', 'pod/over-0', 'lease/over-0', '--timeout=60s');
  });

  test('OS-604: a member on a partitioned node is recreated on another node, with only one writer', async () => {
    await server.apply(writer('lost'));
    await ready('lost', '1');
    const node = await server.field('pod lost-0', '{.spec.nodeName}');
    const [first] = written('lost');
    expect(await run('break', `node/${node}`, '--cut')).toMatchObject({ code: 0 });
    const other = new RegExp(`^(?!${node}$).+`);
    await server.untilField('pod lost-0', '{.spec.nodeName}', { is: other, seconds: 90 });
    await until('the successor writes', () => written('lost').at(-1) !== first);
    expect(await run('mend')).toMatchObject({ code: 0 });
    const mended = written('lost').length;
    await until('it writes on', () => written('lost').length > mended + 20);
    const uids = written('lost');
    expect(uids.filter((uid, index) => index > 0 && uid !== uids[index - 1])).toHaveLength(1);
  });
});
