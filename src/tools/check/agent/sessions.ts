// Opens sessions with time limits, and finds the server that accepts writes.
import { setMaxListeners } from 'node:events';
import { foregroundClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { ConnectionSettings, Address, WriteRoute } from '../plan/workloads/agent-messages.ts';
import {
  Failure,
  type Driver,
  type FailureKind,
  type Session,
  type ConnectionTarget,
} from './driver.ts';

/**
 * The time limit for connecting. It is short because a deleted server never answers, while the next
 * attempt may reach its replacement.
 */
const CONNECT_MS_MAX = 2000;
const MESSAGE_LENGTH_MAX = 300;

export interface OpenSession {
  readonly session: Session;
  readonly member: string | undefined;
  readonly close: () => void;
}

interface Patience {
  readonly connectMsMax?: number | undefined;
}

export type SessionTarget = Omit<ConnectionTarget, 'signal'> & Patience;

export async function withTimeout<T>(limitMs: number, work: Promise<T>): Promise<T> {
  let timer;
  const timeout = new Promise<never>((_, reject) => {
    const fail = () => reject(new Error(`no answer within ${limitMs / 1000}s`));
    timer = foregroundClock.schedule(limitMs, fail);
  });
  try {
    return await Promise.race([work, timeout]);
  } finally {
    (timer as { cancel(): void } | undefined)?.cancel();
  }
}

export function failureKindOf(driver: Driver, error: unknown): FailureKind | undefined {
  if (error instanceof Failure) return error.kind;
  return error instanceof Error ? driver.kindOf?.(error) : undefined;
}

export function describeError(error: unknown): string {
  if (error instanceof AggregateError && !error.message) return describeError(error.errors[0]);
  return errorMessage(error).replaceAll(/\s+/g, ' ').trim().slice(0, MESSAGE_LENGTH_MAX);
}

/** `check` runs within the same time limit. If it throws, the session is closed. */
export async function openSession(
  driver: Driver,
  destination: SessionTarget,
  check?: (session: Session) => Promise<void>,
): Promise<OpenSession> {
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const connect = async () => {
    const session = await driver.connect({ ...destination, signal: closing.signal });
    await check?.(session);
    return session;
  };
  try {
    const session = await withTimeout(destination.connectMsMax ?? CONNECT_MS_MAX, connect());
    return { session, member: destination.member, close: () => closing.abort() };
  } catch (error) {
    closing.abort();
    throw error;
  }
}

/** Connects to the Service, or else to the member that Sentinel names, or else to any leader. */
export async function openForWriting(
  driver: Driver,
  route: WriteRoute,
  access: ConnectionSettings & Patience,
): Promise<OpenSession> {
  const shared = { ...access, memberCount: route.members.length };
  const requireLeader = async (session: Session) => {
    const role = await session.role();
    if (role === 'arbiter' || (role === 'follower' && !route.forwardsWrites))
      throw new Failure('refused', 'the server is a read-only replica');
  };
  const openAt = (address: Address) =>
    openSession(driver, { ...address, ...shared }, requireLeader);
  if (route.service) return await openAt(route.service);
  if (route.sentinels.length > 0) {
    const leader = await askSentinels(driver, route.sentinels, shared);
    const isLeader = ({ host }: Address) =>
      host.startsWith(`${leader?.host}.`) || host === leader?.host;
    if (leader) return await openAt({ ...route.members.find(isLeader), ...leader });
  }
  if (route.members.length === 0) throw new Error('no member has an address');
  const attempts = route.members.map(openAt);
  const first = await Promise.any(attempts).catch(({ errors }: AggregateError) => {
    throw mostTelling(driver, errors);
  });
  for (const attempt of attempts)
    attempt.then((session) => session === first || session.close()).catch(() => {});
  return first;
}

/**
 * Picks the most informative error. A refused write ranks last, because it is normal for followers.
 */
function mostTelling(driver: Driver, errors: readonly unknown[]): unknown {
  const order = ['login', 'unsupported', undefined, 'refused'];
  const rank = (error: unknown) => order.indexOf(failureKindOf(driver, error));
  return errors.toSorted((left, right) => rank(left) - rank(right))[0];
}

/**
 * Asks the Sentinels for the primary's address. Returns undefined if all of them deny the login,
 * because then they are not meant for clients.
 */
async function askSentinels(
  driver: Driver,
  sentinels: readonly Address[],
  shared: Omit<SessionTarget, keyof Address>,
): Promise<Address | undefined> {
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const ask = async (address: Address) =>
    await driver.askSentinel?.({ ...address, ...shared, signal: closing.signal });
  try {
    return await Promise.any(sentinels.map((address) => withTimeout(CONNECT_MS_MAX, ask(address))));
  } catch (error) {
    const cause = mostTelling(driver, (error as AggregateError).errors);
    if (failureKindOf(driver, cause) === 'login') return undefined;
    throw new Error(`no Sentinel names a leader: ${describeError(cause)}`, { cause: error });
  } finally {
    closing.abort();
  }
}
