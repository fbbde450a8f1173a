// Replaces the HTTP agent when its client certificate is rotated on disk.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Dispatcher } from 'undici';
import { OrdinalError } from '../../base/errors.ts';

/** A client certificate and its key, as PEM. */
export interface ClientIdentity {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

export interface RenewableAgent {
  /** The agent for a new request. */
  get(): Promise<Dispatcher>;
  /** Ends all connections. */
  destroy(): Promise<void>;
}

/**
 * Creates an agent on the first request, and a new agent whenever `renewed` returns a new identity.
 * Requests in flight may finish on the old agent's connections.
 */
export function renewableAgent(
  create: (identity?: ClientIdentity) => Promise<Dispatcher>,
  renewed: (() => Promise<ClientIdentity | undefined>) | undefined,
): RenewableAgent {
  const agents = new Set<Promise<Dispatcher>>();
  let agent: Promise<Dispatcher> | undefined;
  let identity: ClientIdentity | undefined;
  const replace = (next?: ClientIdentity) => {
    const old = agent;
    identity = next;
    agent = create(next);
    agents.add(agent);
    if (old) void retire(old).finally(() => agents.delete(old));
    return agent;
  };
  return {
    async get() {
      // A file may be missing briefly during a rotation. But a login that has failed must not be
      // started again for the token.
      const next = await renewed?.().catch((error: unknown) => {
        if (error instanceof OrdinalError && error.code === 'ORD_CREDENTIALS') throw error;
        return undefined;
      });
      if (next === undefined) return await (agent ?? replace());
      if (agent && (isSame(next, identity) || !isPair(next))) return await agent;
      return await replace(next);
    },
    async destroy() {
      const made = await Promise.all([...agents].map((promise) => promise.catch(() => undefined)));
      await Promise.all(made.map(async (dispatcher) => await dispatcher?.destroy()));
    },
  };
}

async function retire(agent: Promise<Dispatcher>): Promise<void> {
  try {
    await (await agent).close();
  } catch {
    // The agent could not be created, or has already been destroyed.
  }
}

function isSame(a: ClientIdentity, b: ClientIdentity | undefined): boolean {
  return String(a.cert) === String(b?.cert) && String(a.key) === String(b?.key);
}

/** True if the key matches the certificate. Midway through a rotation, the two do not match. */
function isPair({ cert, key }: ClientIdentity): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
