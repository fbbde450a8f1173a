// Runs the workload in client pods, and collects the outcome of each write from their logs.
import type { Container, HostAlias, NetworkPolicy, Pod } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import { ignoring, isAlreadyExists, isNotFound } from '../api/meta/status-error.ts';
import { networkPolicies, resourceQuotas } from '../api/other-resources.ts';
import { nodes, pods, services } from '../api/resources.ts';
import { systemClock } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { execInPod } from '../client/exec.ts';
import { readLogLines } from '../client/pod-streams.ts';
import { poll } from '../client/until-seen.ts';
import { POLL_MS, type Application } from './application.ts';
import type { CheckOptions } from './check-options.ts';
import { allMembers, mainContainerOf, membersOf } from './plan/application-state.ts';
import { CLIENT_LABELS, clientPod, hostsOf, staleNames } from './plan/client-pod.ts';
import { builtInWorkload, isServerOf, type Workload } from './plan/workloads.ts';
import { missingWrites, parseWrite, type Write } from './plan/writes.ts';

/** Its image may have to be pulled. */
const CLIENT_START_MS_MAX = 300_000;
const READ_MS_MAX = 60_000;
const READ_BYTES_MAX = 64 * 2 ** 20;
/** A replica may lag this long without progress before a write that it lacks counts as lost. */
const CATCH_UP_MS = 10_000;
const READ_PAUSE_MS = 500;
/** A node that has just returned needs a moment until it serves logs. */
const LOG_MS_MAX = 15_000;

interface RunningClient {
  readonly pod: Pod;
  readonly read: string;
  readonly isOnCutNode: boolean;
  readonly writes: Map<string, Write>;
  readonly following: AbortController;
}

export type ReadBack = { readonly missing: readonly Write[] } | { readonly error: string };

export class Clients {
  readonly #application: Application;
  readonly #options: CheckOptions;
  readonly #all: RunningClient[] = [];
  #current: RunningClient | undefined;
  /** The beginning of what the read command has printed last. */
  lastOutput = '';

  constructor(application: Application, options: CheckOptions) {
    this.#application = application;
    this.#options = options;
  }

  get writes(): Write[] {
    return this.#all.flatMap(({ writes }) => [...writes.values()]);
  }

  get node(): string | undefined {
    return this.#current?.pod.spec?.nodeName;
  }

  /** How the last write of the current client failed. */
  get lastError(): string {
    const last = [...(this.#current?.writes.values() ?? [])].at(-1);
    return last?.error ?? 'the command did not end';
  }

  /**
   * Replaces the client by a new one, which reads the Secrets again. Returns whether one of its
   * writes succeeded in time.
   */
  async restart(timeoutMs: number, avoidedNode?: string): Promise<boolean> {
    const all = await this.#application.list(nodes);
    const node = all.map(nameOf).findLast((name) => name !== avoidedNode) ?? '';
    const old = this.#current;
    this.#current = await this.#start(node, undefined);
    const hasWritten = await this.untilWritten(0, timeoutMs);
    if (old) await this.#stop(old);
    return hasWritten;
  }

  /** Waits for a write of the current client that is acknowledged after `sinceMs`. */
  async untilWritten(sinceMs: number, timeoutMs: number): Promise<boolean> {
    const isNew = ({ isAcknowledged, atMs }: Write) => isAcknowledged && atMs > sinceMs;
    const look = async () => [...(this.#current?.writes.values() ?? [])].some(isNew);
    const { signal } = this.#options;
    return (await poll(look, Boolean, { timeoutMs, signal, intervalMs: 50 })).last;
  }

  /** Starts a second client on a node that is about to be cut off, and returns how to stop it. */
  async startOnCutNode(node: string): Promise<() => Promise<void>> {
    const members = await this.#application.members();
    const names = staleNames(node, members, await this.#application.list(services));
    const client = await this.#start(node, names);
    return () => this.#stop(client);
  }

  async stop(): Promise<void> {
    for (const client of this.#all) await this.#stop(client);
    this.#current = undefined;
  }

  /** Compares the stored IDs with the writes that are acknowledged at this moment. */
  async readBack(timeoutMs: number): Promise<ReadBack> {
    const { writes } = this;
    const { signal } = this.#options;
    let best: readonly Write[] | undefined;
    let deadlineMs = systemClock.now() + timeoutMs;
    const look = async (): Promise<ReadBack> => {
      const answer = await this.#read();
      if ('error' in answer) return best ? { missing: best } : answer;
      this.lastOutput = answer.output.slice(0, 100);
      const missing = missingWrites(writes, answer.output);
      if (!best || missing.length < best.length) {
        best = missing;
        deadlineMs = systemClock.now() + CATCH_UP_MS;
      }
      return { missing: best };
    };
    const isDone = () => best?.length === 0 || systemClock.now() > deadlineMs;
    return (await poll(look, isDone, { timeoutMs: Infinity, signal, intervalMs: READ_PAUSE_MS }))
      .last;
  }

  async #read(): Promise<{ output: string } | { error: string }> {
    const client = this.#current;
    if (!client) return { error: 'no client is running' };
    const pieces: Buffer[] = [];
    let bytes = 0;
    try {
      const { exitCode, stderr } = await execInPod(this.#application.cluster.connection, {
        ...containerName(client.pod),
        command: ['sh', '-c', client.read],
        onStdout(piece) {
          bytes += piece.length;
          if (bytes > READ_BYTES_MAX) throw new Error('it printed more than 64 MiB');
          pieces.push(Buffer.from(piece));
        },
        signal: AbortSignal.any([this.#options.signal, AbortSignal.timeout(READ_MS_MAX)]),
      });
      if (exitCode === 0) return { output: Buffer.concat(pieces).toString() };
      return { error: `exit code ${exitCode} ${stderr.toString().trim().slice(-300)}` };
    } catch (error) {
      this.#options.signal.throwIfAborted();
      return { error: errorMessage(error) };
    }
  }

  async #start(node: string, staleHosts: readonly HostAlias[] | undefined): Promise<RunningClient> {
    const { member, container, workload } = await this.#target();
    const { client } = this.#application;
    const namespace = namespaceOf(member);
    await this.#allowClients(namespace);
    const quotas = await client.resource(resourceQuotas).list({ namespace });
    const pod = await client.resource(pods).create(
      clientPod({
        number: this.#all.length + 1,
        member,
        container,
        node,
        workload,
        image: this.#options.clientImage,
        hostAliases: staleHosts ?? [],
        hasQuota: quotas.items.length > 0,
      }),
    );
    const running: RunningClient = {
      pod,
      read: workload.read,
      isOnCutNode: staleHosts !== undefined,
      writes: new Map(),
      following: new AbortController(),
    };
    await this.#untilRunning(pod);
    this.#all.push(running);
    // The whole log is read again when the client stops, so a broken stream loses nothing.
    void this.#follow(running);
    return running;
  }

  async #follow(client: RunningClient): Promise<void> {
    const { signal } = client.following;
    const look = () => this.#readLog(client, { follow: 'true' }, signal);
    const polling = { timeoutMs: Infinity, signal, intervalMs: READ_PAUSE_MS };
    await poll(look, () => false, polling).catch(() => {});
  }

  async #target(): Promise<{ member: Pod; container: Container; workload: Workload }> {
    const state = await this.#application.read();
    const { workload } = this.#options;
    const candidates = allMembers(state).flatMap((member) =>
      (member.spec?.containers ?? []).map((container) => ({ member, container })),
    );
    const main = candidates.filter(
      ({ member, container }) => container === mainContainerOf(member),
    );
    const isServer = ({ container }: { container: Container }) =>
      typeof workload === 'string' && isServerOf(workload, container);
    const found = main.find(isServer) ?? candidates.find(isServer) ?? main[0];
    if (!found || !workload) throw new Error('there is no member on which to base a client');
    if (typeof workload !== 'string') return { ...found, workload };
    const peers = state.sets.map((set) => membersOf(set, state));
    const members = peers.find((one) => one.includes(found.member)) ?? [];
    const hosts = hostsOf(members, await this.#application.list(services));
    return { ...found, workload: builtInWorkload(workload, { hosts, container: found.container }) };
  }

  /** Policies only add to each other, so this isolates no pod that was not isolated before. */
  async #allowClients(namespace: string): Promise<void> {
    const api = this.#application.client.resource(networkPolicies);
    const { items } = await api.list({ namespace });
    const clients = { matchLabels: CLIENT_LABELS };
    const specs: NetworkPolicy['spec'][] = items
      .filter(
        (one) => !nameOf(one).startsWith('check-') && one.spec?.policyTypes?.includes('Ingress'),
      )
      .map(({ spec }) => ({
        podSelector: spec?.podSelector ?? {},
        ingress: [{ from: [{ podSelector: clients }] }],
      }));
    if (items.length > 0)
      specs.push({ podSelector: clients, policyTypes: ['Egress'], egress: [{}] });
    for (const [index, spec] of specs.entries()) {
      const metadata = { namespace, name: `check-client-${index}` };
      await api
        .create({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec })
        .catch(ignoring(isAlreadyExists));
    }
  }

  async #untilRunning(pod: Pod): Promise<void> {
    const name = { namespace: namespaceOf(pod), name: nameOf(pod) };
    const look = async () => (await this.#application.client.resource(pods).get(name)).status;
    const problemOf = (status: Pod['status']) => {
      const { waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
      if (terminated) return terminated.message ?? `it exited with ${terminated.exitCode}`;
      if (status?.phase === 'Failed') return status.message;
      return /Err|BackOff|Invalid/.test(waiting?.reason ?? '') ? waiting?.message : undefined;
    };
    const { last } = await poll(
      look,
      (status) => status?.phase !== 'Pending' || !!problemOf(status),
      {
        timeoutMs: CLIENT_START_MS_MAX,
        signal: this.#options.signal,
        isEager: true,
      },
    );
    if (last?.phase === 'Running' && !problemOf(last)) return;
    const message = `the client pod did not start: ${problemOf(last) ?? 'it is still pending'}`;
    throw new OrdinalError('ORD_CHECK_WORKLOAD', message, {
      action: 'pass a --client-image that has sh and the client of the application',
    });
  }

  async #stop(client: RunningClient): Promise<void> {
    if (client.following.signal.aborted) return;
    client.following.abort();
    const { signal } = this.#options;
    const look = () => this.#readLog(client, {}, AbortSignal.timeout(LOG_MS_MAX));
    const { last } = await poll(look, (error) => error === undefined, {
      timeoutMs: LOG_MS_MAX,
      signal,
      intervalMs: POLL_MS,
    });
    if (last !== undefined) throw new Error(`cannot read the log of a client pod: ${last}`);
    await this.#application.client
      .resource(pods)
      .delete({ namespace: namespaceOf(client.pod), name: nameOf(client.pod) })
      .catch(ignoring(isNotFound));
  }

  /** Returns the error, if there is one. */
  async #readLog(client: RunningClient, query: Record<string, string>, signal: AbortSignal) {
    const onLine = (line: string) => {
      const write = parseWrite(line);
      if (write) client.writes.set(write.id, { ...write, isFromCutNode: client.isOnCutNode });
    };
    const reading = { query: { ...query, timestamps: 'true' }, onLine, signal };
    return await readLogLines(this.#application.cluster.connection, {
      ...containerName(client.pod),
      ...reading,
    }).then(() => undefined, errorMessage);
  }

  /** Stops following the logs, without asking the cluster. */
  close(): void {
    for (const { following } of this.#all) following.abort();
  }
}

const containerName = (pod: Pod) => ({
  namespace: namespaceOf(pod),
  pod: nameOf(pod),
  container: pod.spec?.containers[0]?.name ?? '',
});
