// The interface behind which each protocol is implemented.
import type {
  ConnectionSettings,
  Address,
  LoginObstacle,
  ServerRole,
} from '../plan/workloads/agent-messages.ts';

export interface ConnectionTarget extends Address, ConnectionSettings {
  /** How many members the database has, for protocols in which the client chooses the replicas. */
  readonly memberCount: number;
  /** The name of the member, unless the address is a Service's. */
  readonly member?: string | undefined;
  /** Closes everything that the session has opened, also while it is still connecting. */
  readonly signal: AbortSignal;
}

/** A connection to one server. It never reconnects or retries, so that every failure is seen. */
export interface Session {
  role(): Promise<ServerRole>;
  /** Whether the server has a shard of the data that no other member has. */
  readonly hasOnlyCopy?: boolean;
  /** Creates the table, topic or bucket if it is missing. */
  prepare?(): Promise<void>;
  /** Resolves only when the server has acknowledged the write. An ID may be written twice. */
  write(id: number): Promise<void>;
  /** Reports each stored ID. A missing table, topic or bucket has none. */
  read(add: (id: number) => void): Promise<void>;
  /**
   * Describes the last read request and its response. It is for requests that the user has written,
   * which may be wrong.
   */
  describeRead?(): string | undefined;
}

/** `refused`: the server has answered that it did not store the write. */
export type FailureKind = LoginObstacle | 'refused';

export interface Driver {
  readonly writesPerSecond: number;
  /** How many writes a session may have in flight. */
  readonly concurrency: number;
  /** How long the server may take to check a password that it has not seen before. */
  readonly firstLoginMsMax?: number;
  connect(target: ConnectionTarget): Promise<Session>;
  /** Classifies an error of the protocol's library. */
  kindOf?(error: Error & { readonly code?: unknown }): FailureKind | undefined;
  /** Asks a Redis Sentinel for the leader. */
  askSentinel?(target: ConnectionTarget): Promise<Address>;
}

/** An error that a driver has classified itself. */
export class Failure extends Error {
  readonly kind: FailureKind | undefined;

  constructor(kind: FailureKind | undefined, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Writes per second: safely above 100, but low enough not to starve the members of CPU. */
export const DEFAULT_WRITES_PER_SECOND = 125;

/**
 * The name of the table, key, topic or bucket. Drivers use `ordinal_check` where a `-` would need
 * quoting.
 */
export const DATA_NAME = 'ordinal-check';

export function onClose({ signal }: ConnectionTarget, close: () => unknown): void {
  const run = () => void (async () => await close())().catch(() => {});
  if (signal.aborted) run();
  else signal.addEventListener('abort', run, { once: true });
}

/** Members are asked by IP address, which their certificates do not name. */
export const tlsOptionsOf = ({ tls }: ConnectionTarget) =>
  tls ? { ...tls, rejectUnauthorized: false } : undefined;

export const hostAndPortOf = ({ host, port }: Address): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;
