// A model of MongoDB's replica sets: configurations with their refusals, elections and copying.
// What real members do over seconds happens here a step before each command. answers.ts holds it
// to the real server.
import type {
  ReplicaSetConfig as Config,
  MemberConfig as Member,
} from '../../../operators/mongodb/member-report.ts';
import type { Document } from '../../../operators/mongodb/session.ts';

/** `setNumber` becomes the replicaSetId. */
type Stored = Config & { readonly setNumber: number };

interface Data {
  term: number;
  /** The term of each write. */
  oplog: number[];
  /** How many of these writes a majority is known to have. */
  committed: number;
  rows: unknown[];
  users: Document[];
  concern?: unknown;
  fcv?: string;
}

/** What a member has on its volume. */
export interface Disk {
  config?: Stored;
  term: number;
  /** Absent until it has copied the data. */
  data?: Data;
}

export interface Mongod {
  readonly hosts: readonly string[];
  readonly key: string;
  readonly disk: Disk;
  isUp: boolean;
  isPrimary?: boolean;
  hasSteppedDown?: boolean;
}

const CODES = {
  Unauthorized: 13,
  AuthenticationFailed: 18,
  AlreadyInitialized: 23,
  RoleNotFound: 31,
  CommandNotFound: 59,
  WriteConcernTimeout: 64,
  NodeNotFound: 74,
  InvalidReplicaSetConfig: 93,
  NotYetInitialized: 94,
  NewReplicaSetConfigurationIncompatible: 103,
  ExceededTimeLimit: 262,
  CurrentConfigNotCommittedYet: 308,
  NotWritablePrimary: 10_107,
  Location51003: 51_003,
} as const;

export function refuse(codeName: keyof typeof CODES, errmsg: string): never {
  throw Object.assign(new Error(errmsg), {
    reply: { ok: 0, errmsg, code: CODES[codeName], codeName },
  });
}

const incompatible = (text: string) => refuse('NewReplicaSetConfigurationIncompatible', text);
const DEFAULTS = {
  arbiterOnly: false,
  hidden: false,
  priority: 1,
  secondaryDelaySecs: 0,
  votes: 1,
};
const votersOf = (config?: Config) => config?.members.filter(({ votes }) => votes > 0) ?? [];
const writersOf = (config?: Config) => votersOf(config).filter(({ arbiterOnly }) => !arbiterOnly);
const hasMajorityDefault = (config?: Config) =>
  writersOf(config).length === votersOf(config).length ||
  writersOf(config).length > Math.floor(votersOf(config).length / 2) + 1;

export class ReplicaSets {
  readonly servers = new Set<Mongod>();
  #sets = 0;

  at(host: string): Mongod | undefined {
    return [...this.servers].find(({ hosts, isUp }) => isUp && hosts.includes(host));
  }

  selfOf({ disk, hosts }: Mongod, config: Config | undefined = disk.config): Member | undefined {
    return config?.members.find(({ host }) => hosts.includes(host));
  }

  stateOf(server: Mongod | undefined): string {
    if (!server) return '(not reachable/healthy)';
    const self = this.selfOf(server);
    if (!self) return server.disk.config ? 'REMOVED' : 'STARTUP';
    if (self.arbiterOnly) return 'ARBITER';
    return server.isPrimary ? 'PRIMARY' : server.disk.data ? 'SECONDARY' : 'STARTUP2';
  }

  /** A majority of the voters can take a write. */
  canCommit({ disk: { config } }: Mongod): boolean {
    const needed = Math.min(Math.floor(votersOf(config).length / 2) + 1, writersOf(config).length);
    return writersOf(config).filter(({ host }) => this.at(host)?.disk.data).length >= needed;
  }

  /** One round of copying, heartbeats and elections. */
  step(): void {
    const up = [...this.servers].filter((server) => server.isUp);
    for (const server of up) {
      for (const other of this.#peersOf(server)) {
        const [newer, older] = [server.disk, other.disk].sort(
          (a, b) => (b.config?.version ?? 0) - (a.config?.version ?? 0),
        );
        if (newer?.config && older) older.config = newer.config;
      }
    }
    for (const server of this.servers) {
      if (!server.isUp || !this.#mayLead(server)) server.isPrimary = false;
    }
    for (const server of up.filter(({ isPrimary }) => isPrimary)) this.replicate(server);
    for (const server of up) this.#stand(server);
  }

  replicate(primary: Mongod): void {
    for (const other of this.#peersOf(primary)) {
      const self = this.selfOf(other);
      if (!self || other === primary) continue;
      other.disk.term = primary.disk.term;
      // mongod aborts rather than roll back a majority-committed write (assertion 51121).
      const { oplog = [], committed = 0 } = other.disk.data ?? {};
      if (committed > 0 && primary.disk.data?.oplog[committed - 1] !== oplog[committed - 1]) {
        other.isUp = false;
        continue;
      }
      const isBehind = self.secondaryDelaySecs > 0 && other.disk.data;
      if (primary.disk.data && !self.arbiterOnly && !isBehind) {
        other.disk.data = structuredClone(primary.disk.data);
      }
    }
  }

  initiate(server: Mongod, given: Config): void {
    if (server.disk.config) refuse('AlreadyInitialized', 'already initialized');
    const config = this.#completed(given, this.#sets++);
    if (!this.selfOf(server, config))
      refuse('InvalidReplicaSetConfig', 'no host maps to this node');
    server.disk.config = config;
    server.disk.data = { term: 0, oplog: [0], committed: 0, rows: [], users: [] };
  }

  reconfigure(server: Mongod, given: Config, force: boolean): void {
    const old = server.disk.config ?? refuse('NotYetInitialized', 'no replset config');
    if (!force && !server.isPrimary) refuse('NotWritablePrimary', 'only a primary may reconfigure');
    if (!force && !this.canCommit(server)) refuse('CurrentConfigNotCommittedYet', 'no majority');
    const version = given.version + (force ? 10_000 : 0);
    const config = this.#completed({ ...given, version }, old.setNumber);
    for (const { _id, host } of config.members) {
      const before = old.members.find((member) => member.host === host);
      if (before && before._id !== _id) incompatible(`${host} must keep its _id`);
    }
    if (!force) this.#checkChange(server, old, config);
    if (!this.selfOf(server, config)) refuse('NodeNotFound', 'no host maps to this node');
    server.disk.config = config;
  }

  stepDown(server: Mongod): void {
    if (!server.isPrimary) refuse('NotWritablePrimary', "not primary so can't step down");
    const successors = this.#peersOf(server).filter(
      (mongod) => mongod !== server && this.#mayLead(mongod),
    );
    if (successors.length === 0) refuse('ExceededTimeLimit', 'No electable secondaries caught up');
    for (const successor of successors) successor.hasSteppedDown = false;
    Object.assign(server, { isPrimary: false, hasSteppedDown: true });
  }

  #checkChange(server: Mongod, old: Config, config: Config): void {
    if (config.version <= old.version) incompatible('the version must be greater');
    const [before, after] = [old, config].map((setConfig) =>
      votersOf(setConfig).map(({ _id }) => _id),
    );
    const changed = [...(before ?? []), ...(after ?? [])].filter(
      (id) => !before?.includes(id) || !after?.includes(id),
    );
    // A new member with data has no vote until it has copied them, whatever is written.
    const isNew = (id: number) =>
      !old.members.some(({ _id }) => _id === id) && writersOf(config).some(({ _id }) => _id === id);
    if (changed.filter((id) => !isNew(id)).length > 1)
      incompatible('only one voting member may be added or removed');
    if (hasMajorityDefault(old) !== hasMajorityDefault(config) && !server.disk.data?.concern) {
      incompatible('it would change the implicit default write concern');
    }
    const isPsa = votersOf(config).length === 3 && writersOf(config).length === 2;
    const areElectable = writersOf(config).every(({ priority }) => priority > 0);
    if (isPsa && areElectable && writersOf(old).length === 1)
      incompatible('an electable secondary beside an arbiter');
    if (this.selfOf(server, config)?.priority === 0)
      incompatible('the primary must stay electable');
    if (!this.#hasQuorum(config)) refuse('NodeNotFound', 'Quorum check failed');
  }

  #completed(given: Config, setNumber: number): Stored {
    const members = given.members.map((member) => ({ ...DEFAULTS, ...member }));
    const config = { ...given, members, settings: {}, setNumber };
    for (const { priority, votes, hidden, secondaryDelaySecs } of members) {
      if (priority > 0 && (votes === 0 || hidden || secondaryDelaySecs > 0)) {
        refuse('InvalidReplicaSetConfig', 'priority must be 0');
      }
    }
    if (votersOf(config).length > 7) incompatible('at most 7 may vote');
    return config;
  }

  #peersOf(server: Mongod): Mongod[] {
    const { config } = server.disk;
    // One that is not in its own configuration sends no heartbeats.
    if (!config || !this.selfOf(server)) return [];
    const isOfIt = ({ disk, key }: Mongod) =>
      key === server.key && (disk.config ?? config).setNumber === config.setNumber;
    return config.members.flatMap(({ host }) => this.at(host) ?? []).filter(isOfIt);
  }

  #hasQuorum(config: Config | undefined): boolean {
    const voters = votersOf(config);
    return voters.filter(({ host }) => this.at(host)).length * 2 > voters.length;
  }

  #mayLead(server: Mongod): boolean {
    const isAble = (this.selfOf(server)?.priority ?? 0) > 0 && server.disk.data !== undefined;
    return isAble && this.#hasQuorum(server.disk.config);
  }

  #stand(server: Mongod): void {
    const { data } = server.disk;
    const peers = this.#peersOf(server);
    if (!data || !this.#mayLead(server) || peers.some(({ isPrimary }) => isPrimary)) return;
    const others = peers.filter((mongod) => mongod !== server && this.#mayLead(mongod));
    const isAhead = ({ disk }: Mongod) => (disk.data?.oplog.length ?? 0) > data.oplog.length;
    if (others.some(isAhead) || (server.hasSteppedDown && others.length > 0)) return;
    server.isPrimary = true;
    data.term = server.disk.term = Math.max(...peers.map(({ disk }) => disk.term)) + 1;
    data.oplog.push(data.term);
  }
}
