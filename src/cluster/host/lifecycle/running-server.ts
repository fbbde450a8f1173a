// Handles `ordinal up` when a server already runs. The command succeeds unless it specifies options
// that the server does not have.
import { isDeepStrictEqual } from 'node:util';
import { USUAL_POD_NETWORK } from '../../../core/api/core/node/pod-network.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedOrdinal, quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import type { MachinePorts, ServerRecord } from '../directory/server-record.ts';
import type { ReadyMessage } from './serve.ts';

/** The options that are compared with a running server's. The others affect only `up` itself. */
const COMPARED: Readonly<Record<string, string>> = {
  name: '--name',
  port: '--port',
  dnsPort: '--dns-port',
  socksPort: '--socks-port',
  httpPort: '--http-port',
  httpsPort: '--https-port',
  registryPort: '--registry-port',
  nodes: '--nodes',
  layout: '--layout',
  runtime: '--runtime',
  images: '--images',
  imageVolumes: '--image-volumes',
  podNetwork: '--pod-network',
  hostAccess: '--host-access',
  linkLocalAccess: '--link-local-access',
  registryAccess: '--registry-access',
  durability: '--durability',
  controllers: '--controllers',
  nodeMonitorPeriod: '--node-monitor-period',
  nodeMonitorGracePeriod: '--node-monitor-grace-period',
  nodeStartupGracePeriod: '--node-startup-grace-period',
  maxContainerRestartPeriod: '--max-container-restart-period',
  featureGates: '--feature-gates',
  emulatedVersion: '--emulated-version',
  auditLog: '--audit-log',
  auditPolicyFile: '--audit-policy-file',
  logLevel: '--log-level',
};

/** Option values that mean "any", and so match every running server. */
const ANY: Readonly<Record<string, unknown>> = {
  port: 0,
  dnsPort: 0,
  registryPort: 0,
  runtime: 'auto',
};

/**
 * The options that restrict access. If an older server record lacks one of them, a requested
 * restriction counts as not in effect.
 */
const ACCESS: ReadonlySet<string> = new Set(['hostAccess', 'linkLocalAccess', 'registryAccess']);

export interface UpInvocation {
  /** All options, by their names in UpOptions. */
  readonly options: Readonly<Record<string, unknown>>;
  /** Names of the options that the user gave. */
  readonly given: ReadonlySet<string>;
}

/**
 * The options to store in the server record for later comparison. Null means not given and without
 * a default.
 */
export function comparedOptions(options: Readonly<Record<string, unknown>>) {
  return Object.fromEntries(Object.keys(COMPARED).map((name) => [name, options[name] ?? null]));
}

/**
 * Lists the given flags that differ from the running server's options, each with the server's
 * value.
 */
export function differingOptions(
  record: Pick<ServerRecord, 'options' | 'runtime' | 'nodes' | 'dnsPort' | 'server'> & MachinePorts,
  { options, given }: UpInvocation,
): string[] {
  const called = record.options ?? {};
  const { runtime, nodes, dnsPort, httpPort, httpsPort, registryPort } = record;
  const ports = { dnsPort, httpPort, httpsPort, registryPort, port: portOf(record) };
  const actual: Record<string, unknown> = { runtime, nodes, ...ports };
  actual['podNetwork'] = called['podNetwork'] ?? USUAL_POD_NETWORK;
  const fits = (name: string) => {
    const asked = options[name];
    if (!given.has(name) || asked === undefined || asked === ANY[name]) return true;
    // Earlier releases did not record every option.
    const isKnown = name in called || name in actual;
    if (!isKnown) return !ACCESS.has(name) || asked === 'all';
    return [called[name], actual[name]].some((value) => isDeepStrictEqual(value, asked));
  };
  return Object.entries(COMPARED)
    .filter(([name]) => !fits(name))
    .map(([name, flag]) => {
      if (name === 'layout') return 'another --config';
      const value = actual[name] ?? called[name];
      return `${flag} ${value === undefined ? '(unknown)' : show(name, value)}`;
    });
}

const portOf = ({ server }: Pick<ServerRecord, 'server'>) => Number(new URL(server).port);

/** Formats a value as it would be typed on the command line. */
function show(name: string, value: unknown): string {
  return typeof value === 'string'
    ? quoteForUserShell(value)
    : formatOptionValue(name, value) || '(none)';
}

/** The flags that give a server these options. */
export function optionArguments(options: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(COMPARED)
    .filter(([name]) => options[name] !== undefined)
    .map(([name, flag]) => `${flag}=${formatOptionValue(name, options[name])}`);
}

function formatOptionValue(name: string, value: unknown): string {
  if (typeof value === 'string') return value;
  if (name === 'layout') return JSON.stringify(value);
  if (name.endsWith('Period')) return `${String(value)}ms`;
  if (typeof value === 'number') return `${value}`;
  const gates = Object.entries(value ?? {}).map(([gate, isOn]) => `${gate}=${String(isOn)}`);
  return gates.join(',');
}

/** Throws OrdinalError `ORD_RUNNING` if the running server does not have the requested options. */
export function assertSameOptions(
  record: ServerRecord,
  call: UpInvocation,
  place: readonly string[],
): void {
  const others = differingOptions(record, call);
  if (others.length === 0) return;
  const message = `the cluster is already running (pid ${record.process.pid}) with ${others.join(', ')}`;
  const down = quotedOrdinal('down', ...place);
  throw new OrdinalError('ORD_RUNNING', message, {
    action: `omit these options, or stop the cluster first: ${down}`,
  });
}

/** Reconstructs the server's ready message from its record. */
export function readyMessage(record: ServerRecord): ReadyMessage {
  const {
    server,
    kubeconfig,
    runtime,
    nodes,
    dnsPort = 0,
    httpPort,
    httpsPort,
    registryPort,
  } = record;
  const ports = { dnsPort, httpPort, httpsPort, registryPort };
  return { server, kubeconfig, pid: record.process.pid, ...ports, runtime, nodes };
}
