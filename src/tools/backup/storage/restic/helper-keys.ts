// Keeps the variables of a helper pod valid. restic reads them only when it starts, so temporary
// keys are renewed before it does.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { systemClock, type Clock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { ResticVariables } from './file-variables.ts';

/**
 * Keys are renewed after this fraction of their lifetime, so that each restic run starts with most
 * of the lifetime left.
 */
const RENEWAL_SHARE = 0.1;
/**
 * Keys with less time left than this are about to expire. AWS issues new keys for at least 15
 * minutes.
 */
const LIFETIME_MS_MIN = 10 * 60_000;

/** Infinity if the variables do not show it. */
function expiryMsOf(variables: ResticVariables): number {
  const ofAzure = new URLSearchParams(variables['AZURE_ACCOUNT_SAS']).get('se');
  return Date.parse(variables['AWS_CREDENTIAL_EXPIRATION'] ?? ofAzure ?? '') || Infinity;
}

export class HelperKeys {
  /**
   * Environment variables other than credentials. They override the variables that come with the
   * keys.
   */
  readonly settings: Record<string, string> = {};
  readonly #obtain: () => Promise<ResticVariables>;
  readonly #clock: Clock;
  #variables: ResticVariables;
  #lifetimeMs: number;

  constructor(
    first: ResticVariables,
    obtain: () => Promise<ResticVariables>,
    clock: Clock = systemClock,
  ) {
    this.#variables = first;
    this.#obtain = obtain;
    this.#clock = clock;
    this.#lifetimeMs = this.remainingMs;
  }

  get remainingMs(): number {
    return expiryMsOf(this.#variables) - this.#clock.now();
  }

  /** The name of a variable that holds a temporary token with an unknown expiry time. */
  get undatedToken(): string | undefined {
    if (this.remainingMs < Infinity) return undefined;
    return ['AWS_SESSION_TOKEN', 'GOOGLE_ACCESS_TOKEN'].find((name) => this.#variables[name]);
  }

  async current(): Promise<ResticVariables> {
    if (this.remainingMs < this.#lifetimeMs * (1 - RENEWAL_SHARE)) {
      try {
        this.#variables = await this.#obtain();
        this.#lifetimeMs = this.remainingMs;
      } catch (error) {
        if (this.remainingMs <= 0) throw error;
      }
    }
    return { ...this.#variables, ...this.settings };
  }

  /** Throws OrdinalError `ORD_RESTIC` unless there are keys for work of this duration. */
  async require(durationMs = 0): Promise<void> {
    await this.current();
    const neededMs = Math.max(durationMs, LIFETIME_MS_MIN);
    if (this.remainingMs >= neededMs) return;
    const end =
      this.remainingMs > 0 ? `expire in ${humanDuration(this.remainingMs)}` : 'have expired';
    throw credentialsExpiryError(`${end}, and the work needs them for ${humanDuration(neededMs)}`);
  }
}

export const credentialsExpiryError = (fault: string) =>
  new OrdinalError('ORD_RESTIC', `the storage credentials of the helper pod ${fault}`, {
    action:
      'use credentials that last longer, or a workload identity on the ServiceAccount ordinal-restic',
  });
