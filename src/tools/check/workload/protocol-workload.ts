// The workload of a database whose protocol the agent speaks.
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { intersectIds, unionOf } from '../plan/id-ranges.ts';
import type { MemberRead, Role, WriteRun } from '../plan/traffic.ts';
import type { ConnectionSettings, WriteRoute } from '../plan/workloads/agent-messages.ts';
import {
  findCredentials,
  replacementLogins,
  type Credentials,
} from '../plan/workloads/credentials.ts';
import { findDatabaseAgain, type DatabaseState } from '../plan/workloads/database-state.ts';
import type { Database } from '../plan/workloads/find-databases.ts';
import {
  cachedHostAliases,
  chooseService,
  hasService,
  membersOf,
  podAddresses,
  routeByAddress,
  routeOf,
  type ServicePortName,
} from '../plan/workloads/routes.ts';
import { AgentGone, type AgentClient } from './agent-client.ts';
import { allowClientTraffic } from './client-pod.ts';
import { startAgent, type AgentContext } from './start-agent.ts';
import type { Workload } from './workload.ts';

const COLLECT_MS = 100;
/** While writes fail, the members' addresses are looked up this often. */
const REROUTE_MS = 500;
/** Each client has its own range of IDs, which is large enough for two days of writing. */
const IDS_PER_CLIENT = 100_000_000;
/**
 * In the response to a user-defined request, a number of this size is more likely a timestamp than
 * an ID.
 */
const FOREIGN_NUMBER_MIN = 1_000_000_000;

export interface LoggedInDatabase {
  readonly site: DatabaseState;
  readonly agent: AgentClient;
  readonly credentials: Credentials;
  readonly access: ConnectionSettings & { readonly login: Credentials['logins'][number] };
  /** The fraction of the usual write rate at which this workload writes. */
  readonly share: number;
  /** The server's position among the independent servers of a group. */
  readonly index: number;
}

export class ProtocolWorkload implements Workload {
  readonly database: Database;
  readonly writes: WriteRun[] = [];
  lastAnswer: string | undefined;
  readonly #setting: AgentContext;
  readonly #share: number;
  /**
   * Gives each independent server its own IDs, so that a read reveals whether the servers share
   * their data.
   */
  readonly #idOffset: number;
  /** The agents that run, and whether each is on a node that is cut off. */
  readonly #agents = new Map<AgentClient, boolean>();
  #agent: AgentClient;
  #site: DatabaseState;
  #credentials: Credentials;
  #access: LoggedInDatabase['access'];
  #service: ServicePortName | undefined;
  #lastRange = 0;

  constructor(setting: AgentContext, loggedIn: LoggedInDatabase) {
    const { site, agent, credentials, access, share, index } = loggedIn;
    this.database = { ...site.database, credentials: access.login.source };
    this.#setting = setting;
    this.#share = share;
    this.#idOffset = Math.floor(index * share * IDS_PER_CLIENT);
    this.#site = site;
    this.#credentials = credentials;
    this.#access = access;
    this.#agent = agent;
    this.#agents.set(agent, false);
  }

  get endpoint(): string {
    if (this.#service) return `Service ${this.#service.name}`;
    if (this.#site.sentinels.length > 0) return 'the leader that Sentinel names';
    const members = membersOf(this.#site);
    return members.length === 1
      ? `member ${members[0]?.name}`
      : 'the first member that accepts writes';
  }

  get node(): string | undefined {
    return this.#agent.pod.spec?.nodeName;
  }

  async start(): Promise<void> {
    // New IDs start above those already stored, because IDs left by an earlier workload would hide
    // the loss of new ones.
    const reads = await this.#agent.call('read', this.#asking);
    const lastIds = reads.map((read) => ('ids' in read ? (read.ids.at(-1)?.[1] ?? 0) : 0));
    const plausible = lastIds.filter((id) => !this.#readsAnyNumber || id < FOREIGN_NUMBER_MIN);
    this.#lastRange = Math.floor(Math.max(0, ...plausible) / IDS_PER_CLIENT);
    await this.#chooseService();
    await this.#write(this.#agent, this.#route);
    void this.#follow(this.#agent);
  }

  async reconnect(node = this.node): Promise<void> {
    await this.#refresh();
    const old = this.#agent;
    const isAlive = !old.isClosed && (await old.call('now', null).then(() => true, ignoreGone));
    if (isAlive && node === this.node)
      await allowClientTraffic(this.#setting, this.#site.servers[0].group.namespace);
    else {
      this.#agent = await startAgent(this.#setting, this.#site, { node });
      this.#agents.set(this.#agent, false);
      void this.#follow(this.#agent);
    }
    await this.#renewAccess();
    if (!this.#service || !hasService(this.#site, this.#service)) await this.#chooseService();
    await this.#write(this.#agent, this.#route);
    if (old !== this.#agent) await this.#remove(old, isAlive === true);
  }

  async pause(): Promise<void> {
    await this.#drain(this.#agent);
  }

  async startOnCutNode(node: string): Promise<() => Promise<void>> {
    await this.#refresh();
    const hostAliases = cachedHostAliases(this.#site.subject, node);
    const agent = await startAgent(this.#setting, this.#site, { node, hostAliases });
    this.#agents.set(agent, true);
    await this.#write(agent, routeByAddress(this.#site, this.#service));
    void this.#follow(agent);
    return () => this.#remove(agent);
  }

  async read(): Promise<MemberRead[]> {
    await this.#refresh();
    const reads = await this.#agent.call('read', this.#asking);
    this.lastAnswer = reads.find(({ answer }) => answer !== undefined)?.answer;
    const unplaced = membersOf(this.#site).filter(({ pod }) => !pod.status?.podIP);
    return [
      // Drop `answer`, because the application's data must not end up in the history.
      ...reads.map(({ answer: _answer, ...read }) => this.#withoutForeignNumbers(read)),
      ...unplaced.map(({ name }) => ({ member: name, error: 'its pod has no IP address' })),
    ];
  }

  async roles(): Promise<Record<string, Role>> {
    await this.#refresh();
    const roles = Object.entries(await this.#agent.call('roles', this.#asking));
    return Object.fromEntries(
      roles.flatMap(([name, role]) => (role === 'arbiter' ? [] : [[name, role]])),
    );
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#agents.keys()].map((agent) => this.#remove(agent)));
  }

  close(): void {
    for (const agent of this.#agents.keys()) agent.close();
  }

  get #readsAnyNumber(): boolean {
    return this.database.workload === 'http';
  }

  #withoutForeignNumbers(read: MemberRead): MemberRead {
    if (!this.#readsAnyNumber || !('ids' in read)) return read;
    return { ...read, ids: intersectIds(read.ids, unionOf(this.writes.map(({ ids }) => ids))) };
  }

  get #asking() {
    return { members: podAddresses(membersOf(this.#site)), access: this.#access };
  }

  get #route(): WriteRoute {
    return this.#setting.hasServices
      ? routeOf(this.#site, this.#service)
      : routeByAddress(this.#site);
  }

  async #refresh(): Promise<void> {
    this.#site = findDatabaseAgain(
      await this.#setting.readSubject(),
      this.#site,
      this.#setting.choice,
    );
  }

  async #chooseService(): Promise<void> {
    if (!this.#setting.hasServices) return;
    this.#service = chooseService(this.#site, await this.#agent.call('roles', this.#asking));
  }

  /**
   * Switches to the credentials that the Secrets have now. A changed password is used even if the
   * server rejects it, so that the failing writes reveal the problem.
   */
  async #renewAccess(): Promise<void> {
    const { subject, servers } = this.#site;
    const credentials = findCredentials(subject, servers, this.#setting.choice);
    if (JSON.stringify(credentials) === JSON.stringify(this.#credentials)) return;
    const logins = replacementLogins(this.#access.login, credentials);
    const { transports, http } = credentials;
    const answer = await this.#agent.call('logIn', {
      route: routeByAddress(this.#site),
      logins,
      transports,
      http,
    });
    const sameKind = transports.findIndex((tls) => !tls === !this.#access.tls);
    const { login, transport } = 'error' in answer ? { login: 0, transport: sameKind } : answer;
    this.#access = {
      login: logins[login] ?? this.#access.login,
      tls: transports[transport] ?? null,
      http,
    };
    if (!('error' in answer)) this.#credentials = credentials;
  }

  async #write(agent: AgentClient, route: WriteRoute): Promise<void> {
    const firstId = ++this.#lastRange * IDS_PER_CLIENT + this.#idOffset + 1;
    await agent.call('write', { route, access: this.#access, firstId, share: this.#share });
  }

  async #collect(agent: AgentClient): Promise<WriteRun[]> {
    const isFromCutNode = this.#agents.get(agent) === true;
    const runs = await agent.collect();
    for (const run of runs) this.writes.push(isFromCutNode ? { ...run, isFromCutNode } : run);
    return runs;
  }

  async #follow(agent: AgentClient): Promise<void> {
    const step = async () => {
      const last = (await this.#collect(agent)).at(-1);
      if (agent !== this.#agent || this.#service || !last || last.outcome === 'acknowledged')
        return;
      if (last.endMs - reroutedMs < REROUTE_MS) return;
      reroutedMs = last.endMs;
      await this.#refresh();
      await agent.call('reroute', this.#route);
    };
    let reroutedMs = 0;
    while (!agent.isClosed) {
      // Errors are ignored here: the agent keeps its writes until they are collected, and `pause`
      // reports a persistent failure.
      await step().catch(() => sleep(systemClock, REROUTE_MS));
      await sleep(systemClock, COLLECT_MS);
    }
  }

  async #drain(agent: AgentClient): Promise<void> {
    await agent.call('pause', null);
    await this.#collect(agent);
  }

  async #remove(agent: AgentClient, isAlive = true): Promise<void> {
    if (!this.#agents.has(agent)) return;
    if (isAlive) await this.#drain(agent).catch(ignoreGone);
    this.#agents.delete(agent);
    await agent.delete();
  }
}

function ignoreGone(error: unknown): undefined {
  if (!(error instanceof AgentGone)) throw error;
  return undefined;
}
