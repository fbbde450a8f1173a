// Requests, caches and renews ServiceAccount tokens for pods.
import type { Pod, ServiceAccountTokenProjection } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import type { ObjectReader } from './object-reader.ts';
import { VolumeError } from './volume-error.ts';

export interface IssuedToken {
  readonly token: string;
  readonly expirationTimestamp: string;
}

export interface TokenSource {
  /** A token that is not about to expire. Throws the API server's errors. */
  token(pod: Pod, projection: ServiceAccountTokenProjection): Promise<IssuedToken>;
  /**
   * True if the API server has just issued a token for the pod, which proves that the pod exists.
   */
  vouchesFor(podUid: string): boolean;
  /** Forgets the tokens of a pod. */
  forget(podUid: string): void;
}

const LIFETIME_SECONDS_DEFAULT = 3600;
/** Renewed after 80 % of its life, as a kubelet does. */
const RENEW_AFTER = 0.8;
/**
 * How long a new token proves that its pod exists. This is long enough to mount the pod's other
 * volumes, if none has to wait.
 */
const JUST_NOW_MS = 1000;

interface Entry {
  readonly podUid: string;
  readonly issued: IssuedToken;
  readonly issuedMs: number;
  readonly renewAtMs: number;
}

/** Also renews a token issued in the future, which happens after the clock is set back. */
const isGood = ({ issuedMs, renewAtMs }: Entry, nowMs: number): boolean =>
  nowMs >= issuedMs && nowMs < renewAtMs;

export function createTokenSource(reader: ObjectReader, clock: Clock): TokenSource {
  const entries = new Map<string, Entry>();
  /** The monotonic time of each pod's last token. */
  const lastIssuedMs = new Map<string, number>();
  const request = async (pod: Pod, projection: ServiceAccountTokenProjection): Promise<Entry> => {
    const { audience, expirationSeconds = LIFETIME_SECONDS_DEFAULT } = projection;
    const podUid = uidOf(pod);
    const account = {
      namespace: namespaceOf(pod),
      name: pod.spec?.serviceAccountName ?? 'default',
    };
    const reply = await reader.token(account, {
      ...(audience === undefined || audience === '' ? {} : { audiences: [audience] }),
      expirationSeconds,
      boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: nameOf(pod), uid: podUid },
    });
    const { token, expirationTimestamp = '' } = reply.status ?? {};
    if (token === undefined) throw new VolumeError('the server sent no service account token');
    lastIssuedMs.set(podUid, monotonicMs(clock));
    const nowMs = clock.now();
    const endMs = parseTime(expirationTimestamp) ?? nowMs + expirationSeconds * 1000;
    const issued = { token, expirationTimestamp };
    return { podUid, issued, issuedMs: nowMs, renewAtMs: nowMs + (endMs - nowMs) * RENEW_AFTER };
  };
  return {
    async token(pod, projection) {
      const { audience = '', expirationSeconds = 0 } = projection;
      const key = [uidOf(pod), audience, expirationSeconds].join('|');
      const known = entries.get(key);
      if (known !== undefined && isGood(known, clock.now())) return known.issued;
      const entry = await request(pod, projection);
      entries.set(key, entry);
      return entry.issued;
    },
    vouchesFor: (podUid) =>
      monotonicMs(clock) - (lastIssuedMs.get(podUid) ?? -Infinity) < JUST_NOW_MS,
    forget(podUid) {
      lastIssuedMs.delete(podUid);
      for (const [key, entry] of entries) if (entry.podUid === podUid) entries.delete(key);
    },
  };
}
