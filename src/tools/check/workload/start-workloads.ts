// Starts a workload for each database of an application, and waits for its first write.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { poll } from '../../../core/client/poll.ts';
import { PROTOCOLS } from '../../catalog/plan/catalog.ts';
import type { LoginAnswer } from '../plan/workloads/agent-messages.ts';
import { findCredentials } from '../plan/workloads/credentials.ts';
import {
  splitIndependentMembers,
  findDatabaseAgain,
  type DatabaseState,
} from '../plan/workloads/database-state.ts';
import {
  findDatabases,
  findServedDatabases,
  httpProblemOf,
  type Database,
} from '../plan/workloads/find-databases.ts';
import { loginRefusalText } from '../plan/workloads/refusal.ts';
import {
  balancingService,
  membersOf,
  podAddresses,
  routeByAddress,
} from '../plan/workloads/routes.ts';
import type { AgentClient } from './agent-client.ts';
import { CommandWorkload } from './command-workload.ts';
import { ProtocolWorkload } from './protocol-workload.ts';
import { agentContextOf, startAgent, type AgentContext } from './start-agent.ts';
import type { StartedWorkloads, Workload, WorkloadContext } from './workload.ts';

/**
 * How long a denied login is retried, because a server may create its users just after it has
 * become ready.
 */
const DENIED_MS_MAX = 3000;
const POLL_MS = 25;
/**
 * How long to wait for the first write to become readable, because the read command may ask a
 * replica that lags.
 */
const CATCH_UP_MS = 10_000;

type Outcome = Workload | StartedWorkloads['refused'][number];

/** Whatever has been started, so that it can be released if another start fails. */
type Opened = { close(): void }[];

/** Throws OrdinalError `ORD_CHECK_WORKLOAD` if a client pod does not start. */
export async function startWorkloads(setting: WorkloadContext): Promise<StartedWorkloads> {
  const opened: Opened = [];
  const settled = await Promise.allSettled(await startEach(setting, opened));
  const failure = settled.find((result) => result.status === 'rejected');
  if (failure) {
    for (const connection of opened) connection.close();
    throw failure.reason;
  }
  const outcomes = settled.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  return {
    workloads: outcomes.filter((outcome) => 'writes' in outcome),
    refused: outcomes.filter((outcome) => 'reason' in outcome),
  };
}

async function startEach(setting: WorkloadContext, opened: Opened): Promise<Promise<Outcome[]>[]> {
  const subject = await setting.readSubject();
  const { choice } = setting;
  if (choice.commands)
    return findDatabases(subject, choice).map((database) =>
      startCommands(setting, database, opened),
    );
  const problem = httpProblemOf(subject, choice);
  if (problem !== undefined) throw new OrdinalError('ORD_CHECK_WORKLOAD', problem);
  const agentSetting = await agentContextOf(setting);
  return findServedDatabases(subject, choice).map((served) =>
    startProtocol(agentSetting, { ...served, subject }, opened),
  );
}

async function startCommands(
  setting: WorkloadContext,
  database: Database,
  opened: Opened,
): Promise<Outcome[]> {
  const { commands = { write: '', read: '' } } = setting.choice;
  const workload = new CommandWorkload(setting, database, commands);
  opened.push(workload);
  await workload.reconnect();
  const outcome = await untilWritten(setting, workload);
  if ('reason' in outcome) return [outcome];
  // Test the read command now. If it prints no IDs, every write would later look lost.
  const [id = 0] = workload.writes.find((run) => run.outcome === 'acknowledged')?.ids ?? [];
  const look = async () => {
    const [read] = await workload.read();
    if (!read || 'error' in read) return `the read command failed: ${read?.error}`;
    if (read.ids.some(([first, last]) => first <= id && id <= last)) return undefined;
    return `the read command did not print the acknowledged ID ${id}; it printed ${JSON.stringify(workload.lastOutput)}`;
  };
  const timeoutMs = Math.min(setting.timeoutMs, CATCH_UP_MS);
  const { last } = await poll(look, (problem) => !problem, { timeoutMs, signal: setting.signal });
  if (last) throw new OrdinalError('ORD_CHECK_WORKLOAD', `before any fault, ${last}`);
  return [workload];
}

async function startProtocol(
  setting: AgentContext,
  first: DatabaseState,
  opened: Opened,
): Promise<Outcome[]> {
  const start = async () => {
    const agent = await startAgent(setting, first, { node: setting.node });
    opened.push(agent);
    return agent;
  };
  const agent = await start();
  const { site, credentials, answer } = await logIn(setting, first, agent);
  const login = 'login' in answer ? credentials.logins[answer.login] : undefined;
  if ('error' in answer || !login) {
    await agent.delete();
    const failure = 'error' in answer ? answer : { error: 'there is no login' };
    return [
      {
        database: site.database,
        reason: loginRefusalText(failure, {
          ...setting,
          credentials,
          entry: site.servers[0].entry,
        }),
      },
    ];
  }
  const access = {
    login,
    tls: credentials.transports[answer.transport] ?? null,
    http: credentials.http,
  };
  const roles = await agent.call('roles', { members: podAddresses(membersOf(site)), access });
  const { hasLocalTables } = PROTOCOLS[site.servers[0].workload];
  const sharedService = hasLocalTables ? undefined : balancingService(site);
  const database = { ...site.database, sharedService };
  const sites = splitIndependentMembers({ ...site, database }, roles);
  const startOne = async (own: DatabaseState, index: number) => {
    const loggedIn = { site: own, credentials, access, share: 1 / sites.length, index };
    const workload = new ProtocolWorkload(setting, {
      ...loggedIn,
      agent: index === 0 ? agent : await start(),
    });
    await workload.start();
    return await untilWritten(setting, workload);
  };
  return await Promise.all(sites.map(startOne));
}

async function logIn(setting: AgentContext, first: DatabaseState, agent: AgentClient) {
  let deniedSinceMs: number | undefined;
  const look = async () => {
    const site = findDatabaseAgain(await setting.readSubject(), first, setting.choice);
    const credentials = findCredentials(site.subject, site.servers, setting.choice);
    // Sentinel is skipped here, because it may return the leader's DNS name, and it takes a moment
    // to discover the leader.
    const route = { ...routeByAddress(site), sentinels: [] };
    return { site, credentials, answer: await agent.call('logIn', { ...credentials, route }) };
  };
  const isDone = ({ answer }: { answer: LoginAnswer }) => {
    if (!('error' in answer) || answer.obstacle === 'unsupported') return true;
    const nowMs = monotonicMs(systemClock);
    deniedSinceMs = answer.obstacle === 'login' ? (deniedSinceMs ?? nowMs) : undefined;
    return nowMs - (deniedSinceMs ?? nowMs) >= DENIED_MS_MAX;
  };
  const { timeoutMs, signal } = setting;
  return (await poll(look, isDone, { timeoutMs, signal })).last;
}

async function untilWritten(
  { timeoutMs, signal }: WorkloadContext,
  workload: Workload,
): Promise<Outcome> {
  const look = async () => workload.writes.some(({ outcome }) => outcome === 'acknowledged');
  const { last } = await poll(look, Boolean, { timeoutMs, signal, intervalMs: POLL_MS });
  if (last) return workload;
  const error = workload.writes.at(-1)?.error ?? 'the write did not end';
  await workload.stop();
  const through = workload.database.workload === 'commands' ? '' : ` through ${workload.endpoint}`;
  return { database: workload.database, reason: `no write succeeded${through}: ${error}` };
}
