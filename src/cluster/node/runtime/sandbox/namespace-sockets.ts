// Creates sockets in another network namespace. A socket stays in the namespace where it was
// created, so a helper process there creates it and passes it to us.
import type { ChildProcess } from 'node:child_process';
import { Socket as UdpSocket } from 'node:dgram';
import { Server } from 'node:net';
import type { Clock, Timer } from '../../../../core/base/clock.ts';
import type { CommandRunner } from '../command-runner.ts';

/**
 * The helper exits after this idle time. It waits that long because another port is often needed
 * soon.
 */
const IDLE_MS = 10_000;

/**
 * The helper program, which creates sockets and sends them to its parent. It exits when the parent
 * disconnects, even with sends pending.
 */
export const SOCKET_PROGRAM = `
const hand = (id, socket) => process.send({ id }, socket, () => socket.close());
const fail = (id) => ({ message, code }) => process.send({ id, failure: { message, code } });
process.on('message', ({ id, protocol, address, port }) => {
  if (protocol === 'tcp') {
    const server = require('node:net').createServer().on('error', fail(id)).unref();
    server.listen({ host: address, port }, () => hand(id, server));
  } else {
    const socket = require('node:dgram').createSocket('udp4').on('error', fail(id)).unref();
    socket.bind({ address, port }, () => hand(id, socket));
  }
});
`;

interface Answer {
  readonly id: number;
  readonly failure?: { readonly message: string; readonly code: string };
}

interface Call {
  resolve(socket: Server | UdpSocket): void;
  reject(error: Error): void;
}

export interface NamespaceSockets {
  /** Listens on all addresses by default. */
  listen(port: number, address?: string): Promise<Server>;
  bind(address: string, port: number): Promise<UdpSocket>;
}

export interface NamespaceSocketsOptions {
  /** Enters the cluster namespace. */
  readonly runner: CommandRunner;
  /** The path of the namespace file inside the cluster namespace. */
  readonly namespace: string;
  readonly clock: Clock;
}

interface Wanted {
  readonly protocol: 'tcp' | 'udp';
  readonly address: string;
  readonly port: number;
}

/** The helper process runs only while it is needed. */
export function namespaceSockets(options: NamespaceSocketsOptions): NamespaceSockets {
  const { clock } = options;
  let maker: SocketMaker | undefined;
  let idle: Timer | undefined;
  const make = async (wanted: Wanted) => {
    if (!maker?.isRunning()) maker = startMaker(options);
    const current = maker;
    idle?.cancel();
    idle = clock.schedule(IDLE_MS, () => current.close());
    return await current.make(wanted);
  };
  return {
    listen: async (port, address = '0.0.0.0') =>
      (await make({ protocol: 'tcp', address, port })) as Server,
    bind: async (address, port) => (await make({ protocol: 'udp', address, port })) as UdpSocket,
  };
}

interface SocketMaker {
  isRunning(): boolean;
  make(wanted: Wanted): Promise<Server | UdpSocket>;
  close(): void;
}

function startMaker({ runner, namespace }: NamespaceSocketsOptions): SocketMaker {
  const program = [process.execPath, '--eval', SOCKET_PROGRAM];
  const enter = ['nsenter', `--net=${namespace}`];
  const child = runner.spawn([...enter, ...program], ['ignore', 'ignore', 'ignore', 'ipc']);
  const waiting = new Map<number, Call>();
  let count = 0;
  child.on('message', ({ id, failure }: Answer, socket: unknown) => {
    const call = waiting.get(id);
    waiting.delete(id);
    if (socket instanceof Server || socket instanceof UdpSocket) call?.resolve(socket);
    else call?.reject(Object.assign(new Error(failure?.message ?? 'no socket came'), failure));
  });
  whenEnded(child, (error) => {
    for (const call of waiting.values()) call.reject(error);
    waiting.clear();
  });
  child.unref();
  child.channel?.unref();
  return {
    isRunning: () => child.connected,
    make: (wanted) =>
      new Promise((resolve, reject) => {
        const id = count++;
        waiting.set(id, { resolve, reject });
        child.send({ id, ...wanted }, (error) => {
          if (error) reject(error);
        });
      }),
    close: () => {
      if (child.connected) child.disconnect();
    },
  };
}

function whenEnded(child: ChildProcess, ended: (error: Error) => void): void {
  child.once('error', ended);
  child.once('exit', () => ended(new Error('the process that creates sockets has exited')));
}
