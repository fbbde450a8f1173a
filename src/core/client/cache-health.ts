// Whether a process's caches let it work. A replica competes for the Lease only while they do.
import { sleep, type Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { InformerFactory } from './informer.ts';

/** A cache whose watch has failed for this long is useless. controller-runtime waits as long. */
const FAILING_MS_MAX = 120_000;
const CHECK_MS = 10_000;

/**
 * The caches that are empty or have long been out of date, such as `the list of pods (CAUSE)`.
 * Informers that were requested after the start do not count, because a user's object may refer to
 * something that the process may not read.
 */
export function unusableCaches(informers: InformerFactory): string[] {
  return (informers.initial?.() ?? [])
    .filter(({ hasSynced, failure }) => !hasSynced || (failure?.forMs ?? 0) >= FAILING_MS_MAX)
    .map(({ resource, failure }) => {
      const cause = failure ? ` (${failure.message})` : '';
      return `the list of ${resource.resource}${cause}`;
    });
}

/** The errors of OpenSSL for a server whose certificate is from another CA. */
const UNTRUSTED =
  /self.signed certificate|(first|issuer) certificate|certificate signature failure/;
/** One of several API servers may have a new certificate before the others. */
const UNTRUSTED_MS_MAX = 30_000;

/** The CA is read only at the start, so waiting does not help after it has changed. */
function assertServerIsTrusted(informers: InformerFactory): void {
  for (const { failure } of informers.initial?.() ?? []) {
    if (failure && failure.forMs >= UNTRUSTED_MS_MAX && UNTRUSTED.test(failure.message))
      throw new Error(failure.message);
  }
}

interface Tools {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Resolves when all caches are usable, or `signal` is aborted. It logs what it waits for, and
 * throws if the API server's certificate is not trusted.
 */
export async function untilCachesUsable(
  informers: InformerFactory,
  { clock, logger }: Tools,
  signal: AbortSignal,
): Promise<void> {
  let logged = '';
  while (!signal.aborted) {
    assertServerIsTrusted(informers);
    if (unusableCaches(informers).length === 0) return;
    const pause = new AbortController();
    const wake = () => pause.abort();
    const empty = (informers.initial?.() ?? []).filter(({ hasSynced }) => !hasSynced);
    if (empty.length > 0) void Promise.all(empty.map((informer) => informer.synced())).then(wake);
    signal.addEventListener('abort', wake, { once: true });
    await sleep(clock, CHECK_MS, pause.signal);
    signal.removeEventListener('abort', wake);
    const waitingFor = unusableCaches(informers).join(', ');
    if (pause.signal.aborted || waitingFor === '' || waitingFor === logged) continue;
    logger.error('this replica cannot become the leader until its caches are filled', {
      waitingFor,
    });
    logged = waitingFor;
  }
}

/** Resolves when `signal` is aborted, and throws as soon as a cache is no longer usable. */
export async function whileCachesUsable(
  informers: InformerFactory,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  for (
    await sleep(clock, CHECK_MS, signal);
    !signal.aborted;
    await sleep(clock, CHECK_MS, signal)
  ) {
    const unusable = unusableCaches(informers);
    if (unusable.length > 0) throw new Error(`cannot read ${unusable.join(', ')}`);
  }
}
