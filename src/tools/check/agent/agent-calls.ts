// Implements the calls that the agent answers, for any driver.
import { systemClock } from '../../../core/base/clock.ts';
import type { MemberRead } from '../plan/traffic.ts';
import type {
  AgentCalls,
  AnswerOf,
  LoginAnswer,
  LoginRequest,
  MemberAddress,
  MembersRequest,
  RequestOf,
} from '../plan/workloads/agent-messages.ts';
import { IdSet } from '../plan/workloads/id-set.ts';
import type { Driver, Session } from './driver.ts';
import {
  describeError,
  failureKindOf,
  openSession,
  openForWriting,
  withTimeout,
} from './sessions.ts';
import { Writer } from './writer.ts';

/**
 * The time limit of the first write, which is long because creating a cluster's first topic or
 * index is slow.
 */
const FIRST_WRITE_MS_MAX = 15_000;
const ROLE_MS_MAX = 2000;
const READ_MS_MAX = 60_000;

export type AgentCallHandlers = {
  readonly [Name in keyof AgentCalls]: (request: RequestOf<Name>) => Promise<AnswerOf<Name>>;
};

export function agentCalls(driver: Driver): AgentCallHandlers {
  const writer = new Writer(driver);
  return {
    now: async () => systemClock.now(),
    logIn: (request) => logIn(driver, request),
    write: (writing) => writer.start(writing).then(() => null),
    async reroute(route) {
      writer.reroute(route);
      return null;
    },
    pause: () => writer.pause().then(() => null),
    collect: async ({ known }) => writer.collect(known),
    async roles(asking) {
      const roleOf = async (session: Session) => await withTimeout(ROLE_MS_MAX, session.role());
      const answers = await Promise.allSettled(
        asking.members.map(
          async (one) => [one.member, await ask(driver, { asking, one }, roleOf)] as const,
        ),
      );
      return Object.fromEntries(
        answers.flatMap((result) => ('value' in result ? [result.value] : [])),
      );
    },
    async read(asking) {
      return (
        await Promise.all(asking.members.map((address) => read(driver, asking, address)))
      ).flat();
    },
  };
}

async function ask<T>(
  driver: Driver,
  { asking, one }: { asking: MembersRequest; one: MemberAddress },
  question: (session: Session) => Promise<T>,
): Promise<T> {
  const destination = { ...one, ...asking.access, memberCount: asking.members.length };
  const { session, close } = await openSession(driver, destination);
  try {
    return await question(session);
  } finally {
    close();
  }
}

async function read(
  driver: Driver,
  asking: MembersRequest,
  one: MemberAddress,
): Promise<AnswerOf<'read'>> {
  let known: Pick<MemberRead, 'member' | 'role'> = { member: one.member };
  const readIds = async (session: Session) => {
    const role = await session.role();
    if (role === 'arbiter') return [];
    known = { ...known, role };
    const ids = new IdSet();
    await session.read((id) => ids.add(id));
    const answer = session.describeRead?.();
    return [
      {
        ...known,
        ids: ids.ranges(),
        ...(session.hasOnlyCopy && { hasOnlyCopy: true }),
        ...(answer !== undefined && { answer: describeError(answer) }),
      },
    ];
  };
  return await ask(driver, { asking, one }, (session) =>
    withTimeout(READ_MS_MAX, readIds(session)),
  ).catch((error: unknown) => [{ ...known, error: describeError(error) }]);
}

/**
 * Finds a login that is allowed to write. It tests each login by writing 0, which is not a valid
 * ID.
 */
async function logIn(driver: Driver, request: LoginRequest): Promise<LoginAnswer> {
  const failures: Extract<LoginAnswer, { error: string }>[] = [];
  for (const [transport, tls] of request.transports.entries()) {
    for (const [position, login] of request.logins.entries()) {
      let opened;
      try {
        const access = { login, tls, http: request.http, connectMsMax: driver.firstLoginMsMax };
        opened = await openForWriting(driver, request.route, access);
        const { session } = opened;
        const writeOnce = async () => {
          await session.prepare?.();
          await session.write(0);
        };
        await withTimeout(FIRST_WRITE_MS_MAX, writeOnce());
        return { login: position, transport };
      } catch (error) {
        const kind = failureKindOf(driver, error);
        const failure = {
          error: describeError(error),
          obstacle: kind === 'refused' ? undefined : kind,
        };
        // The server has accepted this login, so the other logins are not the problem.
        if (kind !== 'login' && (opened || kind)) return failure;
        failures.push(failure);
        if (kind !== 'login') break;
      } finally {
        opened?.close();
      }
    }
  }
  return failures.find(({ obstacle }) => obstacle) ?? failures[0] ?? { error: 'there is no login' };
}
