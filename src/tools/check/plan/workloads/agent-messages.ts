// The messages between `ordinal check` and the agent in a client pod: one JSON object on each line.
import type { HttpWorkload } from '../../../catalog/plan/http-workload.ts';
import type { MemberRead, Role, WriteRun } from '../traffic.ts';

/** The agent listens on the loopback address of its pod, and is reached by port forwarding. */
export const AGENT_PORT = 47_800;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface MemberAddress extends Address {
  readonly member: string;
}

export interface Login {
  /** Empty for a protocol that needs no user. */
  readonly user: string;
  readonly password?: string | undefined;
  readonly database?: string | undefined;
}

/** A client certificate in PEM format, if there is one. */
export interface Tls {
  readonly cert?: string;
  readonly key?: string;
}

export interface ConnectionSettings {
  readonly login: Login;
  readonly tls: Tls | null;
  /** What the driver `http` sends. */
  readonly http?: HttpWorkload | undefined;
}

/** Where writes go: to the Service if there is one, and otherwise to the member that leads. */
export interface WriteRoute {
  readonly service?: Address | undefined;
  readonly members: readonly MemberAddress[];
  readonly sentinels: readonly Address[];
  /** A follower behind the Service accepts writes too. */
  readonly forwardsWrites: boolean;
}

/** An `arbiter` has no data that a client could read from it. */
export type ServerRole = Role | 'arbiter';

export interface MembersRequest {
  readonly members: readonly MemberAddress[];
  readonly access: ConnectionSettings;
}

export interface LoginRequest extends Pick<ConnectionSettings, 'http'> {
  readonly route: WriteRoute;
  readonly logins: readonly Login[];
  readonly transports: readonly (Tls | null)[];
}

/** `login`: no login was accepted. `unsupported`: the server lacks what the workload needs. */
export type LoginObstacle = 'login' | 'unsupported';

export type LoginAnswer =
  | { readonly login: number; readonly transport: number }
  | { readonly error: string; readonly obstacle?: LoginObstacle | undefined };

export interface WriteRequest {
  readonly route: WriteRoute;
  readonly access: ConnectionSettings;
  /** An agent that has written before continues with its next ID. */
  readonly firstId: number;
  /**
   * The fraction of the usual write rate, chosen so that many independent servers cost no more CPU
   * than one.
   */
  readonly share: number;
}

export interface AgentCalls {
  /** Returns the time of the agent's node. */
  now(request: null): number;
  /** Finds the login that may write, and returns its position in the request. */
  logIn(request: LoginRequest): LoginAnswer;
  /** Starts to write, through a new connection. */
  write(request: WriteRequest): null;
  /** Changes where the next connection goes. */
  reroute(request: WriteRoute): null;
  pause(request: null): null;
  /**
   * Returns the runs of writes after the first `known` ones. The agent then forgets those first
   * `known` runs.
   */
  collect(request: { readonly known: number }): WriteRun[];
  roles(request: MembersRequest): Record<string, ServerRole>;
  /** `answer` has the request, its status and the start of the body, for a server over HTTP. */
  read(request: MembersRequest): (MemberRead & { readonly answer?: string })[];
}

export type RequestOf<Name extends keyof AgentCalls> = Parameters<AgentCalls[Name]>[0];
export type AnswerOf<Name extends keyof AgentCalls> = ReturnType<AgentCalls[Name]>;

export interface RequestLine {
  readonly number: number;
  readonly name: keyof AgentCalls;
  readonly request: unknown;
}

export interface AnswerLine {
  readonly number: number;
  readonly answer?: unknown;
  readonly error?: string;
}
