// A server of its own for one measurement, with a client of it and pods of this machine's programs.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  createClient,
  createHttpTransport,
  loadKubeconfig,
  silentLogger,
  systemClock,
} from '../../dist/index.js';

const ordinal = fileURLToPath(new URL('../../bin/ordinal.js', import.meta.url));

/** Calls `measure({ client, data })`; the server and its data directory are gone afterwards. */
export async function withServer(measure) {
  const data = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  try {
    const options = ['--data-dir', data, '--port', '0', '--output', 'json', '--detach'];
    const up = spawnSync(process.execPath, [ordinal, 'up', ...options]);
    const { kubeconfig } = JSON.parse(up.stdout.toString());
    const transport = { userAgent: 'ordinal-bench', clock: systemClock, logger: silentLogger };
    const client = createClient(
      createHttpTransport({ ...loadKubeconfig({ path: kubeconfig }), ...transport }),
    );
    await measure({ client, data });
  } finally {
    spawnSync(process.execPath, [ordinal, 'down', '--data-dir', data, '--wipe']);
    rmSync(data, { recursive: true, force: true });
  }
}

/** A pod that runs Node.js once, with these arguments. */
export function podOf(name, args) {
  const main = { name: 'main', image: 'host', command: [process.execPath, ...args] };
  const metadata = { name, namespace: 'default', labels: { name } };
  const spec = { restartPolicy: 'Never', terminationGracePeriodSeconds: 0, containers: [main] };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec };
}
