// An image is pushed to one cluster, and runs in the next, which a file of kind describes.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { missingRegistryTools } from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import { pod } from '../support/manifests.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';
import { TestImages } from '../support/test-images.ts';
import { TestMachine } from '../support/test-machine.ts';
import { until } from '../support/until.ts';

const missing = missingRegistryTools();
const refusal = missing.length > 0 ? `these are not installed: ${missing.join(', ')}` : undefined;

const config = (folder: string) => `\ufeffkind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
- role: control-plane
  extraPortMappings: [{ containerPort: 80, hostPort: 9080 }]
- role: worker
  labels: { tier: web }
  extraMounts: [{ hostPath: ${folder}/pages, containerPath: /pages }]
`;

describeUnless(noPods ?? refusal, 'the loop of those who write code', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-loop-'));
  const machine = new TestMachine();
  const server = new TestServer('--detach', '--config', join(folder, 'kind.yaml'));

  beforeAll(async () => {
    mkdirSync(join(folder, 'pages'));
    writeFileSync(join(folder, 'pages', 'index.html'), 'of the machine');
    writeFileSync(join(folder, 'kind.yaml'), config(folder));
    await Promise.all([machine.start(), new TestImages(folder).start()]);
    server.prefix = machine.enter;
    await server.start();
  });
  afterAll(async () => {
    await server.dispose();
    await machine.stop();
    rmSync(folder, { recursive: true });
  });

  test('an image pushed to the local registry before a wipe still runs on the node from the config file', async () => {
    const image = 'localhost:5001/app:dev';
    const hosting = 'configmap local-registry-hosting --namespace kube-public';
    expect(await server.field(hosting, '{.data}', '--context=k3d-ordinal')).toContain(
      'localhost:5001',
    );
    const copy = ['skopeo', '--insecure-policy', 'copy', '--dest-tls-verify=false'];
    const pushed = await machine.run([...copy, `oci:${folder}/layout:base`, `docker://${image}`]);
    expect(pushed).toMatchObject({ code: 0 });
    await server.down('--wipe');
    await server.start();

    const main = {
      name: 'main',
      image,
      command: ['/bin/busybox', 'httpd', '-f', '-h', '/www'],
      ports: [{ containerPort: 80, hostPort: 80 }],
      volumeMounts: [{ name: 'pages', mountPath: '/www' }],
    };
    const volumes = [{ name: 'pages', hostPath: { path: '/pages', type: 'Directory' } }];
    await server.apply(
      pod('web', main, {
        volumes,
        nodeSelector: { tier: 'web' },
        terminationGracePeriodSeconds: 0,
      }),
    );
    const program = "fetch('http://127.0.0.1:9080').then((page) => page.text()).then(console.log)";
    const ask = async () => (await machine.run([process.execPath, '--eval', program])).stdout;
    await until(
      'the pod answers at the mapped port',
      async () => (await ask()) === 'of the machine\n',
    );
  });
});
