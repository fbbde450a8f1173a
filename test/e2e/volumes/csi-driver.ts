// The program of a storage driver in a pod, for csi.test.ts; the test makes one file of it.
import { startTestDriver } from '../../../src/cluster/node/csi/testing/test-driver.ts';

const name = process.argv[2] ?? '';

const driver = await startTestDriver({
  name,
  nodeId: process.env['NODE_NAME'] ?? '',
  capabilities: [1],
  volumes: '/csi-data',
  socketDirectory: '/csi',
  endpoint: `/var/lib/kubelet/plugins/${name}/csi.sock`,
  registry: '/registration',
  pathOf: (path) => path,
  mounts: true,
  onCall: (method, request) => process.stdout.write(`${method} ${JSON.stringify(request)}\n`),
});

process.on('SIGTERM', () => {
  driver.stop();
  process.exit(0);
});
