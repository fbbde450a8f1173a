// The reverse tunnels (lines) that operators in development keep open for webhook calls.
import type { Duplex } from 'node:stream';
import type { Clock } from '../../../core/base/clock.ts';
import { WEBHOOK_TUNNEL_DOMAIN } from '../../../core/base/webhook-line.ts';
import type { OutsideDialer } from '../dialers.ts';

export interface WebhookTunnels {
  /** Adds a line, which carries a single connection. */
  offer(name: string, line: Duplex): void;
  readonly dial: OutsideDialer;
}

/**
 * How long a webhook call waits for a tunnel (line) from the operator. Operators reconnect much
 * sooner, even after a restart.
 */
const WAIT_MS = 5000;

/**
 * Creates the pool of tunnels. Its `dial` passes hosts that are not tunnel addresses to
 * `dialOutside`.
 */
export function createWebhookTunnels(clock: Clock, dialOutside?: OutsideDialer): WebhookTunnels {
  const free = new Map<Duplex, string>();
  const callers = new Map<(line: Duplex) => void, string>();
  const take = (name: string) =>
    new Promise<Duplex>((resolve, reject) => {
      const line = takeOut(free, name);
      if (line) return resolve(line);
      const caller = (offered: Duplex) => {
        timer.cancel();
        resolve(offered);
      };
      const timer = clock.schedule(WAIT_MS, () => {
        callers.delete(caller);
        reject(new Error(`the operator ${name} does not run`));
      });
      callers.set(caller, name);
    });
  return {
    offer(name, line) {
      const caller = takeOut(callers, name);
      if (caller) return caller(line);
      free.set(line, name);
      line.once('close', () => free.delete(line));
    },
    dial: (host, port) =>
      host.endsWith(WEBHOOK_TUNNEL_DOMAIN)
        ? () => take(host.slice(0, -WEBHOOK_TUNNEL_DOMAIN.length))
        : dialOutside?.(host, port),
  };
}

/** Takes the newest entry, because older lines may belong to an operator that has died. */
function takeOut<T>(named: Map<T, string>, name: string): T | undefined {
  const found = [...named].findLast(([, own]) => own === name)?.[0];
  if (found !== undefined) named.delete(found);
  return found;
}
