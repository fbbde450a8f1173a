// A real MinIO on the loopback address, with its data in a temporary folder.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createHash } from 'node:crypto';
import { signS3 } from '../../src/tools/backup/storage/s3/s3-signature.ts';
import { until } from '../e2e/until.ts';

const KEYS = { accessKeyId: 'ordinal', secretAccessKey: 'secret/key+1', region: 'eu-west-3' };

export interface Minio {
  /** The variables that lead a client to it. */
  readonly environment: Record<string, string>;
  /** Sends a signed PUT, as for creating or configuring a bucket. */
  put(path: string, options?: { headers?: Record<string, string>; text?: string }): Promise<void>;
  stop(): Promise<void>;
}

export async function startMinio(): Promise<Minio> {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-minio-'));
  const address = `127.0.0.1:${await freePort()}`;
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    MINIO_ROOT_USER: KEYS.accessKeyId,
    MINIO_ROOT_PASSWORD: KEYS.secretAccessKey,
    MINIO_SITE_REGION: KEYS.region,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  };
  const args = ['server', '--quiet', '--address', address, join(folder, 'data')];
  const server = spawn(process.env['MINIO'] ?? 'minio', args, { env, stdio: 'inherit' });
  await once(server, 'spawn');
  const ended = once(server, 'exit');
  const stop = async () => {
    server.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true, force: true });
  };
  const isReady = () =>
    fetch(`http://${address}/minio/health/cluster`).then(
      ({ ok }) => ok,
      () => false,
    );
  await until('MinIO is ready', isReady, { seconds: 90 }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    environment: {
      AWS_ENDPOINT_URL: `http://${address}`,
      AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
      AWS_REGION: KEYS.region,
    },
    async put(path, { headers = {}, text = '' } = {}) {
      const [url, body] = [new URL(`http://${address}/${path}`), Buffer.from(text)];
      const checksum = { 'content-md5': createHash('md5').update(body).digest('base64') };
      const request = { method: 'PUT', url, headers: { ...headers, ...checksum }, body };
      const response = await fetch(url, { ...request, headers: signS3(request, KEYS, Date.now()) });
      if (!response.ok) throw new Error(`PUT ${path}: ${await response.text()}`);
    },
    stop,
  };
}

export async function freePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  return port;
}
