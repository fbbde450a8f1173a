// Makes gRPC calls over a Unix socket.
import { closeSync, openSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../../../core/base/clock.ts';
import { callUnary, type Method } from '../grpc/unary-call.ts';

/**
 * The call timeout, which is the kubelet's. It is long because a mount may first have to check the
 * file system.
 */
const TIMEOUT_MS = 120_000;

/** Throws GrpcError, or the error of a socket that nobody listens on. */
export type GrpcCall = <Request, Reply>(
  method: Method<Request, Reply>,
  request: Request,
) => Promise<Reply>;

export function createGrpcSocketCaller(path: string, clock: Clock): GrpcCall {
  return async (method, request) => {
    const connection = await connectSocket(path);
    return await callUnary(method, request, { connection, clock, timeoutMs: TIMEOUT_MS });
  };
}

/** Connects through /proc/self/fd, because socket paths are limited to about 100 bytes. */
async function connectSocket(path: string): Promise<Socket> {
  const directory = openSync(dirname(path), 'r');
  try {
    const socket = connect({ path: join(`/proc/self/fd/${directory}`, basename(path)) });
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', reject);
    });
    return socket;
  } finally {
    closeSync(directory);
  }
}
