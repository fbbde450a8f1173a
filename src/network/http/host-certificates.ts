// Which certificate a client is shown: that of a Secret, or else one of the cluster's authority.
import { createSecureContext, type SecureContext } from 'node:tls';
import { coversHost } from '../../proxy/plan/http/hostnames.ts';
import type { HostCertificate, Site } from '../../proxy/plan/http/routes.ts';

export type KeyPair = Omit<HostCertificate, 'hostname'>;

/** Clients choose the names, so there is no end to them. */
const KEPT_MAX = 1000;
const HOSTNAME = /^[\w-]+(\.[\w-]+)*$/;

export class HostCertificates {
  readonly #issue: (names: readonly string[]) => KeyPair;
  readonly #contexts = new Map<string, SecureContext>();

  constructor(issue: (names: readonly string[]) => KeyPair) {
    this.#issue = issue;
  }

  /** `name`: what the client has asked for, or else the address that it has connected to. */
  contextFor({ certificates }: Site, name: string): SecureContext {
    const host = HOSTNAME.test(name) ? name.toLowerCase() : 'localhost';
    for (const { hostname, certificate, key } of certificates) {
      if (!coversHost(hostname, host)) continue;
      try {
        return this.#kept(`${certificate}${key}`, () => ({ certificate, key }));
      } catch {
        // OpenSSL refuses more than the status has told of, such as a short key.
      }
    }
    return this.#kept(host, () => this.#issue([host]));
  }

  #kept(name: string, make: () => KeyPair): SecureContext {
    let context = this.#contexts.get(name);
    if (context) return context;
    const { certificate: cert, key } = make();
    context = createSecureContext({ cert, key });
    if (this.#contexts.size >= KEPT_MAX) this.#contexts.clear();
    this.#contexts.set(name, context);
    return context;
  }
}
