// The MinIO in which scenarios keep restic locations. It runs on this machine, and pods reach it
// through the forwarded port of the real cluster. The profile `addons` has one behind a private CA.
import { startMinio, type Minio } from '../third-party/minio/minio-server.ts';
import type { Cluster } from './cluster.ts';
import type { Profile } from './profiles.ts';

export interface ResticStorage {
  /** A location that ends with this name. */
  locationOf(name: string): string;
  /** The same location, as pods know it. */
  readonly inPods: (location: string) => string;
  readonly variables: Readonly<Record<string, string>>;
}

/** Where `cluster.sh forward` answers. */
const FORWARDED_ADDRESS = '10.96.0.1';

type Scheme = 'http' | 'https';
const started: Partial<Record<Scheme, Promise<Minio>>> = {};
const opened = new Map<string, ResticStorage>();

async function start(scheme: Scheme): Promise<Minio> {
  const minio = await startMinio({ tlsFor: scheme === 'https' ? [FORWARDED_ADDRESS] : undefined });
  await minio.put('bucket');
  const { AWS_ENDPOINT_URL: url = '', ...keys } = minio.environment;
  opened.set(url, {
    locationOf: (name) => `restic:s3:${url}/bucket/${name}`,
    inPods: (location) => location.replace(new URL(url).hostname, FORWARDED_ADDRESS),
    variables: { ...keys, RESTIC_PASSWORD: "the administrator's $password" },
  });
  return minio;
}

const connections = new WeakMap<Cluster, Partial<Record<Scheme, Promise<unknown>>>>();

/** Starts the storage unless it runs, and lets the pods of this cluster use it. */
export async function resticStorage(cluster: Cluster, profile?: Profile): Promise<ResticStorage> {
  const scheme = profile === 'addons' ? 'https' : 'http';
  const url = (await (started[scheme] ??= start(scheme))).environment['AWS_ENDPOINT_URL']!;
  const connected = connections.get(cluster) ?? {};
  connections.set(cluster, connected);
  await (connected[scheme] ??= Promise.all([cluster.reach(url), cluster.loadImages(['restic'])]));
  return opened.get(url)!;
}

export async function stopResticStorage(): Promise<void> {
  for (const minio of Object.values(started)) await (await minio).stop();
}

/** What a user would have exported for a command with these arguments. */
export function resticVariables(args: readonly string[]): Record<string, string> {
  const location = args.find((word) => word.startsWith('restic:')) ?? '';
  const [, storage] =
    [...opened].find(([url]) => location.includes(`:${new URL(url).port}/`)) ?? [];
  return storage ? { ...storage.variables, ORDINAL_RESTIC_IN_PODS: storage.inPods(location) } : {};
}
