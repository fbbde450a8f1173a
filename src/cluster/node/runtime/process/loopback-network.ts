// Reserves a loopback network for a cluster whose pods are plain processes. A reservation is an
// abstract Unix socket. Like a loopback address, such a socket belongs to the network namespace,
// regardless of user and file system. It is released when its process exits.
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import {
  LOOPBACK_NETWORKS,
  firstTwoOctetsOf,
  SHARED_LOOPBACK_NETWORK,
} from '../../../../core/api/core/node/pod-network.ts';
import { OrdinalError, systemErrorCode } from '../../../../core/base/errors.ts';
import type { Random } from '../../../../core/base/random.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import type { SyscallList } from '../calls/call-list.ts';
import { readRecord, writeRecord } from '../disk-record.ts';

const AF_UNIX = 1;
const SOCK_STREAM = 1;
const SOCK_CLOEXEC = 0o2_000_000;
/**
 * The full length of an abstract socket name. Some versions of Node.js pad a shorter name with
 * zeros, which makes it a different name.
 */
const SOCKET_NAME_BYTES = 108;

const recordFile = (runtimeDir: string) => join(runtimeDir, 'loopback.json');
const containerMark = (address: string) => `ordinal/container/${firstTwoOctetsOf(address)}`;

/** The network that the cluster reserved last. */
export function recordedLoopbackNetwork(runtimeDir: string): string {
  const record = readRecord<{ network: string }>(recordFile(runtimeDir));
  return record?.network ?? SHARED_LOOPBACK_NETWORK;
}

export interface ReservationOptions {
  readonly runtimeDir: string;
  /** The addresses of this cluster's pods that have outlived its last server. */
  readonly runningAddresses: readonly string[];
  readonly random: Random;
}

/**
 * Reserves and records the cluster's last network, or a free one if another cluster has taken that.
 * Returns a function that releases it. Throws OrdinalError `ORD_ADDRESSES_EXHAUSTED`.
 */
export async function reserveLoopbackNetwork(options: ReservationOptions): Promise<() => void> {
  const { runtimeDir, runningAddresses, random } = options;
  const last = recordedLoopbackNetwork(runtimeDir);
  // Start at a random network, so that the clients of a stopped cluster are unlikely to reach the
  // next cluster.
  const start = random.integer(LOOPBACK_NETWORKS.length);
  const others = [...LOOPBACK_NETWORKS.slice(start), ...LOOPBACK_NETWORKS.slice(0, start)];
  for (const network of others.includes(last) ? [last, ...others] : others) {
    const isOurs = runningAddresses.some(
      (address) => firstTwoOctetsOf(address) === firstTwoOctetsOf(network),
    );
    if (!isOurs && readTextOrEmpty('/proc/net/unix').includes(`@${containerMark(network)}`))
      continue;
    const lock = await tryLock(network);
    if (!lock) continue;
    if (network !== last) writeRecord(recordFile(runtimeDir), { network });
    return () => void lock.close();
  }
  throw new OrdinalError(
    'ORD_ADDRESSES_EXHAUSTED',
    `other clusters use all ${LOOPBACK_NETWORKS.length} loopback networks of this machine`,
    { action: 'stop one of them with `ordinal down`' },
  );
}

async function tryLock(network: string): Promise<Server | undefined> {
  const path = `\0ordinal/server/${network}`.padEnd(SOCKET_NAME_BYTES, '_');
  const lock = createServer((socket) => socket.destroy()).unref();
  try {
    await once(lock.listen(path), 'listening');
    return lock;
  } catch (error) {
    if (systemErrorCode(error) === 'EADDRINUSE') return undefined;
    throw error;
  }
}

/** Lets a container's shim keep the network of its pod reserved, also while the server is down. */
export function holdLoopbackNetwork(list: SyscallList, address: string, containerId: string): void {
  const name = Buffer.from(`\0${containerMark(address)}${containerId}`);
  const socketAddress = Buffer.concat([Buffer.of(AF_UNIX, 0), name]);
  const failure = `cannot reserve the address ${address}`;
  const socket = list.word();
  list.call('socket', [AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0], { result: socket, failure });
  list.call('bind', [socket, list.bytes(socketAddress), socketAddress.length], { failure });
}
