// The embedded cluster for the scenarios: `ordinal up` with several nodes.
import { chmodSync, mkdirSync, rmSync, existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cassandraImage } from '../databases/cassandra/cassandra-image.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinal, TestServer } from '../e2e/support/server.ts';
import { filesIn, type CountedFiles } from '../support/ledger/data-ledger.ts';
import { Api, NODE_COUNT, oncePerKey, outputOf, type Cluster } from './cluster.ts';
import { prepareCluster } from './profiles.ts';

const IMAGES_SCRIPT = fileURLToPath(new URL('../real/images.sh', import.meta.url));

/** Builds an image of images.sh, or that of Cassandra, and returns its file. */
export async function imageArchive(name: string): Promise<string> {
  if (name === 'cassandra') return await cassandraImage('5.0.9');
  const built = await runCommand([IMAGES_SCRIPT, name], { timeoutMs: 900_000 });
  return outputOf([IMAGES_SCRIPT, name], built).trim();
}

export interface EmbeddedOptions {
  /** Uses the programs of this machine (`image: host`), so that no image has to be built. */
  readonly withoutImages?: boolean;
  /** Linked clusters need different names and pod networks. */
  readonly isPeer?: boolean;
}

export async function startEmbeddedCluster(options: EmbeddedOptions = {}): Promise<Cluster> {
  const context = options.isPeer ? 'peer' : 'ordinal';
  const flags = {
    name: context,
    nodes: NODE_COUNT,
    'node-monitor-grace-period': '25s',
    'pod-network': options.isPeer ? '10.245.0.0/16' : '10.244.0.0/16',
    'http-port': 0,
    'https-port': 0,
    'registry-port': 'none',
  };
  const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, `${value}`]);
  const server = await new TestServer().start(...args);
  const api = new Api(server.ready.kubeconfig);
  const home = server.environment['HOME'] ?? '';
  const loadImage = oncePerKey(async (name) => {
    if (options.withoutImages) return;
    const load = ['image', 'load', await imageArchive(name)];
    const env = { XDG_DATA_HOME: join(home, 'data'), ORDINAL_DATA_DIR: server.dataDir };
    outputOf(load, await ordinal(load, { env, timeoutMs: 300_000 }));
  });
  const cluster: Cluster = {
    kind: 'embedded',
    api,
    context,
    nodes: Array.from({ length: NODE_COUNT }, (_, index) => `ordinal-${index}`),
    shellImage: options.withoutImages ? 'host' : 'localhost/busybox:1',
    localClass: 'standard',
    loadImages: async (names) => {
      await Promise.all(names.map(loadImage));
    },
    offerSharedVolume: (namespace) => offerHostPath(api, namespace, join(home, namespace)),
    filesOf: ({ spec }) => filesOfDisk(spec?.local?.path ?? '', server.ready.pid),
    reach: (url) => Promise.resolve(url),
    cut: async (node) => {
      await api.ordinal(['break', `node/${node}`, '--cut']);
    },
    heal: async (node) => {
      await api.ordinal(['mend', `node/${node}`]);
    },
    controllerLog: () => Promise.resolve(server.log),
    stop: () => server.dispose(),
  };
  try {
    await loadImage('busybox');
    await prepareCluster(cluster);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}

/** All nodes are on one machine, so a hostPath volume is shared by them. */
async function offerHostPath(api: Api, name: string, path: string): Promise<string> {
  mkdirSync(path);
  chmodSync(path, 0o777);
  const spec = {
    storageClassName: name,
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    hostPath: { path },
  };
  await api.apply([{ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec }]);
  return name;
}

/** The server mounts a disk in its own mount namespace, and only while a pod uses it. */
async function filesOfDisk(path: string, server: number): Promise<CountedFiles> {
  const mounted = filesIn(`/proc/${server}/root${path}`);
  if (mounted.length > 0 || !existsSync(`${path}.disk`)) return mounted;
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-disk-'));
  const script =
    'cd "$1"; cp --sparse=always "$0" disk; mkdir at; mount -o loop disk at || mount -o loop,nouuid disk at; cp -a at files';
  const argv = ['unshare', '--mount', 'sh', '-ec', script, `${path}.disk`, folder];
  try {
    const result = await runCommand(argv, { timeoutMs: 60_000 });
    if (existsSync(`${path}.disk`)) outputOf(argv, result);
    return filesIn(join(folder, 'files'));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
