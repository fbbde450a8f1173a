// A cluster starts whatever its webhooks do: their pods cannot run before, and without a server
// nobody could delete them.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { pod, shell } from '../support/manifests.ts';
import { describeWithPods, makeDataDirectory, TestServer } from '../support/server.ts';

const REJECT_ALL = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'all' },
  webhooks: [
    {
      name: 'all.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy: 'Fail',
      clientConfig: { service: { namespace: 'default', name: 'absent' } },
      rules: [
        {
          apiGroups: ['*'],
          apiVersions: ['*'],
          resources: ['*/*'],
          operations: ['CREATE', 'UPDATE', 'DELETE'],
        },
      ],
    },
  ],
};

async function expectUsable(server: TestServer): Promise<void> {
  const write = ['create', 'configmap', 'new'];
  for (const user of [[], ['--as=system:apiserver', '--as-group=system:masters']]) {
    expect((await server.run([...write, ...user])).stderr).toContain('failed calling webhook');
  }
  await server.kubectl('delete', 'validatingwebhookconfiguration', 'all');
  await server.kubectl(...write);
  await server.kubectl('wait', '--for=condition=Ready', 'pod/p', '--timeout=60s');
}

describeWithPods('a cluster with a webhook that rejects every write', () => {
  test('a cluster with webhooks starts again with fewer nodes, and from a checkpoint', async () => {
    const folder = makeDataDirectory();
    const original = new TestServer('--detach');
    const copy = new TestServer('--detach');
    onTestFinished(async () => {
      await Promise.all([original.dispose(), copy.dispose()]);
      rmSync(folder, { recursive: true });
    });
    await original.start('--nodes', '2');
    await original.apply(
      pod('p', shell('sleep 600'), { nodeName: 'ordinal-0', terminationGracePeriodSeconds: 0 }),
    );
    await original.apply(REJECT_ALL);
    const file = join(folder, 'checkpoint');
    expect((await original.command('save', file)).code).toBe(0);
    expect((await original.down()).code).toBe(0);

    await expectUsable(await original.start('--nodes', '1'));
    await expectUsable(await copy.start('--from', file));
  });
});
