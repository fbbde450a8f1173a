// The MinIO in which scenarios keep restic locations. It runs on this machine, and pods reach it
// through the forwarded port of the real cluster.
import { startMinio, type Minio } from '../minio/minio-server.ts';
import type { Cluster } from './cluster.ts';

export interface ResticStorage {
  /** A location that ends with this name. */
  locationOf(name: string): string;
  /** The same location, as pods know it. */
  readonly inPods: (location: string) => string;
  readonly variables: Readonly<Record<string, string>>;
}

let started: Promise<{ minio: Minio; storage: ResticStorage }> | undefined;
let opened: ResticStorage | undefined;

async function start(cluster: Cluster) {
  const minio = await startMinio();
  await minio.put('bucket');
  const { AWS_ENDPOINT_URL: url = '', ...keys } = minio.environment;
  const forwarded = (await cluster.reach(url)).replace('https:', 'http:');
  await cluster.loadImages(['restic']);
  opened = {
    locationOf: (name) => `restic:s3:${url}/bucket/${name}`,
    inPods: (location) => location.replace(url, forwarded),
    variables: { ...keys, RESTIC_PASSWORD: "the administrator's $password" },
  };
  return { minio, storage: opened };
}

export const resticStorage = async (cluster: Cluster) =>
  (await (started ??= start(cluster))).storage;

export const stopResticStorage = async () => await (await started)?.minio.stop();

/** What a user would have exported for a command with these arguments. */
export function resticVariables(args: readonly string[]): Record<string, string> {
  const location = args.find((word) => word.startsWith('restic:'));
  if (!location || !opened) return {};
  return { ...opened.variables, ORDINAL_RESTIC_IN_PODS: opened.inPods(location) };
}
