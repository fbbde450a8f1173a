// Sends one DNS query over TCP, for answers that are too long for a datagram (RFC 7766).
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';
import { readMessages, withLengthPrefix } from './tcp-messages.ts';

const ANSWER_MS = 3000;

export interface AskByTcpOptions {
  readonly connect: () => Promise<Duplex>;
  readonly clock: Clock;
}

/** The raw answer, or undefined when there is none in time. */
export async function askByTcp(
  query: Buffer,
  { connect, clock }: AskByTcpOptions,
): Promise<Buffer | undefined> {
  let socket: Duplex | undefined;
  let isLate = false;
  return await new Promise((settle) => {
    const finish = (answer?: Buffer) => {
      isLate = true;
      timer.cancel();
      socket?.destroy();
      settle(answer);
    };
    const timer = clock.schedule(ANSWER_MS, finish);
    const ask = (connected: Duplex) => {
      socket = connected;
      if (isLate) return void connected.destroy();
      connected.on('error', () => finish());
      connected.on('close', () => finish());
      readMessages(connected, finish);
      connected.write(withLengthPrefix(query));
    };
    connect().then(ask, () => finish());
  });
}
