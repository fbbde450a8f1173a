// Connects from inside another network namespace: a pod's, so that port-forward reaches its
// loopback, or the cluster's, for host programs. A socket stays in the namespace where it was
// created, so a helper process there connects and passes it to us.
import type { ChildProcess } from 'node:child_process';
import { Socket } from 'node:net';
import type { Clock, Timer } from '../../../../core/base/clock.ts';
import type { CommandRunner } from '../command-runner.ts';

/** Another connection often follows soon. The helper exits after this idle time. */
const IDLE_MS = 10_000;

/** The helper never reads from the socket, so that the peer's first bytes are not lost. */
const PROGRAM = `
const { connect } = require('node:net');
const dial = (id, port, hosts, first) => {
  const [host, ...others] = hosts;
  if (host === undefined) return process.send({ id, failure: first });
  const socket = connect({ host, port, allowHalfOpen: true }).pause();
  socket.once('error', ({ code, address }) => dial(id, port, others, first ?? { code, address }));
  socket.once('connect', () => process.send({ id }, socket));
};
process.on('message', ({ id, port, host }) => dial(id, port, host ? [host] : ['127.0.0.1', '::1']));
process.on('disconnect', () => process.kill(process.pid));
`;

interface Answer {
  readonly id: number;
  /** The connection error, such as `ECONNREFUSED`. */
  readonly failure?: { readonly code: string; readonly address: string };
}

interface Dialer {
  isRunning(): boolean;
  dial(port: number, host: string | undefined): Promise<Socket>;
  close(): void;
}

interface Entry {
  readonly dialer: Dialer;
  idle?: Timer;
}

interface Call {
  resolve(socket: Socket): void;
  reject(error: Error): void;
}

export interface PodDialersOptions {
  readonly runner: CommandRunner;
  readonly clock: Clock;
}

/**
 * Opens connections through helper processes, which start on demand and exit when idle. Each
 * runtime has one instance.
 */
export interface PodDialers {
  /**
   * Connects to a port of `host`, by default localhost, in a network namespace. Throws an error
   * with Node's `code` and `address` when nobody listens.
   */
  dial(namespace: string, port: number, host?: string): Promise<Socket>;
  /** Stops the helper of a namespace that is about to be removed. */
  close(namespace: string): void;
}

export function podDialers({ runner, clock }: PodDialersOptions): PodDialers {
  const dialers = new Map<string, Entry>();
  const close = (namespace: string) => {
    const entry = dialers.get(namespace);
    dialers.delete(namespace);
    entry?.idle?.cancel();
    entry?.dialer.close();
  };
  return {
    async dial(namespace, port, host) {
      let entry = dialers.get(namespace);
      // Replace a helper that was killed.
      if (!entry?.dialer.isRunning()) entry = { dialer: startDialer(runner, namespace) };
      dialers.set(namespace, entry);
      entry.idle?.cancel();
      entry.idle = clock.schedule(IDLE_MS, () => close(namespace));
      return await entry.dialer.dial(port, host);
    },
    close,
  };
}

function startDialer(runner: CommandRunner, namespace: string): Dialer {
  const enter = ['nsenter', `--net=${namespace}`];
  const program = [process.execPath, '--eval', PROGRAM];
  const child = runner.spawn([...enter, ...program], ['ignore', 'ignore', 'ignore', 'ipc']);
  const waiting = new Map<number, Call>();
  let count = 0;
  child.on('message', ({ id, failure }: Answer, socket: unknown) => {
    const call = waiting.get(id);
    waiting.delete(id);
    if (socket instanceof Socket) {
      if (call) call.resolve(socket);
      else socket.destroy();
    } else call?.reject(Object.assign(new Error(`connect ${failure?.code}`), failure));
  });
  whenEnded(child, (error) => {
    for (const call of waiting.values()) call.reject(error);
  });
  child.unref();
  child.channel?.unref();
  return {
    isRunning: () => child.connected,
    dial: (port, host) =>
      new Promise((resolve, reject) => {
        const id = count++;
        waiting.set(id, { resolve, reject });
        child.send({ id, port, host }, (error) => {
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
  child.once('exit', () => ended(new Error('the network of the pod no longer exists')));
}
