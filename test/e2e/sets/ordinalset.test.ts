// An OrdinalSet with real pods: a member leaves its cluster by a command of its own.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { shell, WAIT_FOR_TERM } from '../support/manifests.ts';
import { describeWithPods, TestServer } from '../support/server.ts';

describeWithPods('OrdinalSet', () => {
  const server = new TestServer();
  beforeAll(() => server.start());
  afterAll(() => server.dispose());

  test('OS-307: the leave hook runs in the pod before it is deleted', async () => {
    await server.apply({
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: { name: 'left' },
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: 'left' } },
        hooks: { leave: { command: ['sh', '-c', 'test "$(hostname)" = left-1'] } },
        template: {
          metadata: { labels: { app: 'left' } },
          spec: { containers: [shell(WAIT_FOR_TERM)] },
        },
      },
    });
    await server.untilField('ordinalset left', '{.status.readyReplicas}', { is: '2' });
    await server.kubectl('scale', 'ordinalset', 'left', '--replicas=1');
    await server.untilField('ordinalset left', '{.status.replicas}', { is: '1' });
    const events = await server.kubectl(
      'get',
      'events',
      '-o',
      'name',
      '--field-selector=reason=HookSucceeded',
    );
    expect(events).not.toBe('');
  });

  test('OS-315: members get other CPU and memory while they run', async () => {
    const setOf = (cpu: string) => ({
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: { name: 'larger' },
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: 'larger' } },
        updateStrategy: { rollingUpdate: { podUpdatePolicy: 'InPlaceIfPossible' } },
        template: {
          metadata: { labels: { app: 'larger' } },
          spec: { containers: [shell(WAIT_FOR_TERM, { resources: { requests: { cpu } } })] },
        },
      },
    });
    await server.apply(setOf('100m'));
    await server.untilField('ordinalset larger', '{.status.readyReplicas}', { is: '2' });
    const inPods = (path: string) =>
      server.kubectl('get', 'pods', '-l', 'app=larger', '-o', `jsonpath={.items[*]${path}}`);
    const uids = await inPods('.metadata.uid');
    await server.apply(setOf('150m'));
    const requests = '.status.containerStatuses[0].resources.requests.cpu';
    await server.untilField('ordinalset larger', '{.status.updatedReplicas}', { is: '2' });
    expect(await inPods(requests)).toBe('150m 150m');
    expect(await inPods('.metadata.uid')).toBe(uids);
    expect(await inPods('.status.containerStatuses[0].restartCount')).toBe('0 0');
  });

  test("OS-404: a member's data is migrated to another StorageClass", async () => {
    const setOf = (storageClassName: string) => ({
      apiVersion: 'apps.ordinal.dev/v1alpha1',
      kind: 'OrdinalSet',
      metadata: { name: 'moved' },
      spec: {
        replicas: 1,
        volumeMigration: {},
        selector: { matchLabels: { app: 'moved' } },
        template: {
          metadata: { labels: { app: 'moved' } },
          spec: {
            containers: [
              shell(`echo start >>/data/log; ${WAIT_FOR_TERM}`, {
                volumeMounts: [{ name: 'data', mountPath: '/data' }],
              }),
            ],
          },
        },
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: {
              storageClassName,
              accessModes: ['ReadWriteOnce'],
              resources: { requests: { storage: '20Mi' } },
            },
          },
        ],
      },
    });
    await server.apply(setOf('local'));
    await server.untilField('ordinalset moved', '{.status.readyReplicas}', { is: '1' });
    await server.kubectl(
      'exec',
      'moved-0',
      '--',
      'sh',
      '-c',
      'chown 7:8 /data/log; ln /data/log /data/same',
    );
    await server.apply(setOf('standard'));
    await server.untilField('pvc data-moved-0', '{.spec.storageClassName}', { is: 'standard' });
    await server.untilField('ordinalset moved', '{.status.conditions[0].reason}', {
      is: 'Complete',
    });
    const listing = 'cat /data/log; stat -c "%u:%g %h" /data/same';
    const found = await server.kubectl('exec', 'moved-0', '--', 'sh', '-c', listing);
    expect(found.trim().split('\n')).toEqual(['start', 'start', '7:8 2']);
  });
});
