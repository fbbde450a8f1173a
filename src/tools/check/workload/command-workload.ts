// The workload of `--write` and `--read`: shell commands in a pod that resembles a member.
import type { HostAlias, Pod } from '../../../core/api/generated/types.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { withTimeout } from '../../../core/base/with-timeout.ts';
import { execInPod } from '../../../core/client/exec.ts';
import { readLogLines } from '../../../core/client/pod-streams.ts';
import { poll } from '../../../core/client/poll.ts';
import type { MemberRead, Role, WriteRun } from '../plan/traffic.ts';
import { commandPod } from '../plan/workloads/client-pods.ts';
import { commandBaseContainer, type Database } from '../plan/workloads/find-databases.ts';
import { IdSet } from '../plan/workloads/id-set.ts';
import { cachedHostAliases } from '../plan/workloads/routes.ts';
import { PAUSE_FILE, WriteLog } from '../plan/workloads/write-loop.ts';
import { containerOf, deleteClientPod, startClientPod, whyClientStopped } from './client-pod.ts';
import type { Workload, WorkloadContext } from './workload.ts';

/** Each client has its own range of IDs. They fit into a 32-bit integer column. */
const IDS_PER_CLIENT = 1_000_000;
const READ_MS_MAX = 60_000;
const READ_BYTES_MAX = 64 * 2 ** 20;
/**
 * How long to wait for the write loop to pause. A write may hang for 10 seconds, and a node that
 * has just come back needs a moment to serve logs.
 */
const PAUSE_MS_MAX = 30_000;
const RETRY_MS = 100;
const FOLLOW_RETRY_MS = 500;

interface CommandClient {
  readonly pod: Pod;
  readonly log: WriteLog;
  readonly isOnCutNode: boolean;
  readonly following: AbortController;
}

export class CommandWorkload implements Workload {
  readonly database: Database;
  readonly writes: WriteRun[] = [];
  readonly endpoint = 'the --write command';
  /** The beginning of what the read command has printed last. */
  lastOutput = '';
  readonly #setting: WorkloadContext;
  readonly #commands: { readonly write: string; readonly read: string };
  readonly #clients = new Set<CommandClient>();
  #current: CommandClient | undefined;
  #clientCount = 0;

  constructor(
    setting: WorkloadContext,
    database: Database,
    commands: { write: string; read: string },
  ) {
    this.#setting = setting;
    this.database = database;
    this.#commands = commands;
  }

  get node(): string | undefined {
    return this.#current?.pod.spec?.nodeName;
  }

  /**
   * Replaces the client pod, because only a new pod rereads the variables that come from Secrets.
   */
  async reconnect(node = this.node ?? this.#setting.node): Promise<void> {
    const old = this.#current;
    this.#current = await this.#start(node);
    if (old) await this.#remove(old);
  }

  async pause(): Promise<void> {
    if (this.#current) await this.#pause(this.#current);
  }

  async startOnCutNode(node: string): Promise<() => Promise<void>> {
    const client = await this.#start(
      node,
      cachedHostAliases(await this.#setting.readSubject(), node),
    );
    return () => this.#remove(client);
  }

  async read(): Promise<MemberRead[]> {
    const member = '--read';
    if (!this.#current) return [{ member, error: 'no client is running' }];
    const pieces: Buffer[] = [];
    let bytes = 0;
    try {
      const { exitCode, stderr } = await execInPod(this.#setting.cluster.connection, {
        ...containerOf(this.#current.pod),
        command: ['sh', '-c', this.#commands.read],
        onStdout(piece) {
          bytes += piece.length;
          if (bytes > READ_BYTES_MAX) throw new Error('it printed more than 64 MiB');
          pieces.push(Buffer.from(piece));
        },
        signal: withTimeout(this.#setting.signal, READ_MS_MAX),
      });
      if (exitCode !== 0)
        throw new Error(`exit code ${exitCode} ${stderr.toString().trim().slice(-300)}`);
    } catch (error) {
      this.#setting.signal.throwIfAborted();
      return [{ member, error: errorMessage(error) }];
    }
    const output = Buffer.concat(pieces).toString();
    const ids = new IdSet();
    this.lastOutput = output.slice(0, 100);
    for (const [digits] of output.matchAll(/\d+/g)) ids.add(Number(digits));
    return [{ member, ids: ids.ranges() }];
  }

  async roles(): Promise<Record<string, Role>> {
    return {};
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#clients].map((client) => this.#remove(client)));
    this.#current = undefined;
  }

  close(): void {
    for (const { following } of this.#clients) following.abort();
  }

  async #start(node: string | undefined, hostAliases?: HostAlias[]): Promise<CommandClient> {
    const base = commandBaseContainer(await this.#setting.readSubject());
    if (!base)
      throw new OrdinalError('ORD_CHECK_WORKLOAD', 'there is no member on which to base a client');
    const firstId = ++this.#clientCount * IDS_PER_CLIENT + 1;
    const own = { image: this.#setting.choice.clientImage, write: this.#commands.write, firstId };
    const pod = await startClientPod(this.#setting, {
      namespace: base.group.namespace,
      node,
      hostAliases,
      build: (place) => commandPod(place, { ...base, ...own }),
      action: 'pass a --client-image that has sh and the client of the application',
    });
    const client = {
      pod,
      log: new WriteLog(),
      isOnCutNode: hostAliases !== undefined,
      following: new AbortController(),
    };
    this.#clients.add(client);
    const { signal } = client.following;
    const polling = { timeoutMs: Infinity, signal, intervalMs: FOLLOW_RETRY_MS };
    // Each attempt reads the whole log again, so a broken stream loses nothing.
    const follow = () => this.#readLog(client, { follow: 'true' }, signal).catch(() => {});
    poll(follow, () => client.log.isPaused, polling).catch(() => {});
    return client;
  }

  async #readLog(
    { pod, log, isOnCutNode }: CommandClient,
    query: Record<string, string>,
    signal: AbortSignal,
  ) {
    const onLine = (line: string) => {
      for (const run of log.take(line))
        this.writes.push(isOnCutNode ? { ...run, isFromCutNode: true } : run);
    };
    const reading = {
      ...containerOf(pod),
      query: { ...query, timestamps: 'true' },
      onLine,
      signal,
    };
    await readLogLines(this.#setting.cluster.connection, reading);
  }

  async #pause(client: CommandClient): Promise<void> {
    const { cluster, signal } = this.#setting;
    const limited = withTimeout(signal, PAUSE_MS_MAX);
    const command = {
      ...containerOf(client.pod),
      command: ['sh', '-c', `: >${PAUSE_FILE}`],
      signal: limited,
    };
    let isAsked = false;
    let problem = 'a write does not end';
    const look = async () => {
      if (client.log.isPaused || (await whyClientStopped(this.#setting, client.pod))) return true;
      try {
        isAsked ||= (await execInPod(cluster.connection, command)).exitCode === 0;
        await this.#readLog(client, {}, limited);
      } catch (error) {
        problem = errorMessage(error);
      }
      return client.log.isPaused;
    };
    const { timedOut } = await poll(look, Boolean, {
      timeoutMs: PAUSE_MS_MAX,
      signal,
      intervalMs: RETRY_MS,
    });
    if (timedOut)
      throw new OrdinalError('ORD_CHECK_WORKLOAD', `cannot pause the client pod: ${problem}`);
  }

  async #remove(client: CommandClient): Promise<void> {
    if (!this.#clients.has(client)) return;
    await this.#pause(client);
    client.following.abort();
    this.#clients.delete(client);
    await deleteClientPod(this.#setting, client.pod);
  }
}
