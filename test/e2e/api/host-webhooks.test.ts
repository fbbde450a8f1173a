// Webhooks of a process on the host, as who develops an operator runs them, while the server lives
// in the network of the pods.
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  startWebhookServer,
  type WebhookServer,
} from '../../../src/cluster/apiserver/testing/webhook-server.ts';
import { describeWithPods, TestServer } from '../support/server.ts';

interface Hook {
  readonly name: string;
  readonly url: string;
  readonly caBundle: string;
}

/** Asked about config maps that have the hook's name as their label. */
const configuration = ({ name, url, caBundle }: Hook) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name },
  webhooks: [
    {
      name: `${name}.example.com`,
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      timeoutSeconds: 3,
      clientConfig: { url, caBundle },
      objectSelector: { matchLabels: { hook: name } },
      rules: [
        { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] },
      ],
    },
  ],
});

describeWithPods('webhooks on the host, with nodes', () => {
  const server = new TestServer('--nodes', '1', '--detach');
  let webhook: WebhookServer;
  const create = (name: string, hook: string) => {
    const metadata = { name, labels: { hook } };
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
    return server.run(['create', '-f', '-'], { stdin });
  };

  beforeAll(async () => {
    await server.start();
    webhook = await startWebhookServer(
      ({ object }) => {
        const { name } = (object ?? {})['metadata'] as { name: string };
        return { allowed: !name.startsWith('bad'), status: { message: 'that name is taken' } };
      },
      ['127.0.0.1', 'localhost', 'host.ordinal.internal'],
    );
  });
  afterAll(async () => {
    await webhook.stop();
    await server.dispose();
  });

  test.each([
    ['127.0.0.1', 'by-address'],
    ['localhost', 'by-name'],
    ['host.ordinal.internal', 'as-pods-do'],
  ])('API-930: the API server reaches a webhook on the host at %s', async (host, name) => {
    const { port, caBundle } = webhook;
    await server.apply(configuration({ name, url: `https://${host}:${port}/`, caBundle }));
    const asked = webhook.asked.length;
    const good = await Promise.all(
      ['a', 'b', 'c'].map((end) => create(`good-${name}-${end}`, name)),
    );
    expect(good.map(({ stderr, code }) => stderr + code)).toEqual(['0', '0', '0']);
    const bad = await create(`bad-${name}`, name);
    expect(bad.stderr).toContain(
      `admission webhook "${name}.example.com" denied the request: that name is taken`,
    );
    expect(webhook.asked.length - asked).toBe(4);
  });

  test('API-930: a silent or a closed webhook port gives the error messages of Kubernetes', async () => {
    const { caBundle } = webhook;
    const silent = createServer();
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const { port } = silent.address() as AddressInfo;
    const url = `https://127.0.0.1:${port}/`;
    await server.apply(configuration({ name: 'silent', url, caBundle }));
    expect((await create('a', 'silent')).stderr).toContain('context deadline exceeded');
    silent.close();
    expect((await create('b', 'silent')).stderr).toContain(
      `dial tcp 127.0.0.1:${port}: connect: connection refused`,
    );
    const nowhere = 'https://webhook.invalid/';
    await server.apply(configuration({ name: 'nowhere', url: nowhere, caBundle }));
    expect((await create('c', 'nowhere')).stderr).toContain('lookup webhook.invalid');
  });
});
