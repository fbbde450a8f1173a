// Admits only the browser that has opened one of our links, and only from our own page.
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Random } from '../../../core/base/random.ts';

const COOKIE = 'ordinal-ui';

export class Login {
  /**
   * The unguessable path below which the page is served. The cookie is limited to this path,
   * because browsers send cookies to every port of a host, including ports that are forwarded to
   * pods.
   */
  readonly path: string;
  readonly #random: Random;
  readonly #session: string;
  #token: string | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.path = `/${this.#secret().slice(0, 12)}/`;
    this.#session = this.#secret();
  }

  /** Returns a path with a single-use token, and invalidates the previous token. */
  invite(): string {
    this.#token = this.#secret();
    return `${this.path}?token=${this.#token}`;
  }

  /** The cookie for a token that has not been used. */
  redeem(token: string): string | undefined {
    if (this.#token === undefined || !isSame(token, this.#token)) return undefined;
    this.#token = undefined;
    // The cookie is Lax, because the browser arrives from a local file and would not send a Strict
    // cookie after the redirect. That is safe: page requests change nothing, and the WebSocket
    // checks the origin.
    return `${COOKIE}=${this.#session}; Path=${this.path}; HttpOnly; SameSite=Lax`;
  }

  knows({ cookie = '' }: IncomingHttpHeaders): boolean {
    return cookie.split(/; */).some((pair) => isSame(pair, `${COOKIE}=${this.#session}`));
  }

  #secret(): string {
    return this.#random.uuid().replaceAll('-', '');
  }
}

const digest = (text: string) => createHash('sha256').update(text).digest();
const isSame = (left: string, right: string) => timingSafeEqual(digest(left), digest(right));

/**
 * Rejects DNS rebinding and cross-origin requests. Any port is accepted, because the browser may
 * use a tunnel.
 */
export function isOwnAddress({ host = '', origin }: IncomingHttpHeaders): boolean {
  const isLoopback = /^(127\.0\.0\.1|localhost)(:\d{1,5})?$/.test(host);
  return isLoopback && (origin === undefined || origin === `http://${host}`);
}
