// One run of `backup` or `restore`, which may be killed or interrupted at any of its steps. The
// scripts of its helper pods really run, with this machine's shell, on the directories of the
// volumes.
import { spawn, type ChildProcess } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { isResourcePath } from '../../../src/cluster/apiserver/request-info.ts';
import type { Json } from '../../../src/core/api/meta/object.ts';
import { pods } from '../../../src/core/api/resources.ts';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import { type Warning, warningLine } from '../../../src/core/base/pure/warning.ts';
import { createClient } from '../../../src/core/client/create-client.ts';
import { StreamFailure } from '../../../src/core/client/exec-stream.ts';
import type { ExecCommand, ExecOutcome } from '../../../src/core/client/exec.ts';
import type { OpenCluster } from '../../../src/core/client/open-cluster.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { stopScript } from '../../../src/core/volume-copy/broken-script.ts';
import { STILL_RECOVERING } from '../../../src/tools/databases/recovery-wait.ts';
import { Network, type Outage, isMoment, type Moment } from './network.ts';
import { pretendRedis } from './pretend-redis.ts';
import { GROUP } from './random-cluster.ts';
import type { Site } from './site.ts';
import type { VirtualTime } from './virtual-time.ts';

export interface Interruption {
  readonly type: 'kill' | 'interrupt';
  /** A step is the start or the end of a write to the API, or 64 KiB of a volume's data. */
  readonly step: Moment;
}

export interface CommandOptions {
  readonly site: Site;
  readonly time: VirtualTime;
  readonly namespace: string;
  readonly interruption: Interruption | undefined;
  readonly outage: Outage | undefined;
  /** May throw the server's refusal. */
  readonly admit: (request: TransportRequest) => void;
  /** The directories whose files cannot be read. */
  readonly unreadable: ReadonlySet<string>;
  /** Lets somebody else act before each step. */
  readonly interfere?: (step: string) => Promise<void>;
  /** Called before a script runs on the directory of a volume. */
  readonly onScript?: (script: string, directory: string) => void;
}

const STEP_BYTES = 64 * 1024;

/** What the programs of this machine are is asked only once. */
const answers = new Map<string, ExecOutcome>();

/** Both clusters have these CRDs, and writing their schemas would take a third of each run. */
function withoutBuiltInDefinitions(reply: Json): Json {
  const list = reply as { kind?: string; items: { spec: { group: string } }[] };
  if (list.kind !== 'CustomResourceDefinitionList') return reply;
  return { ...list, items: list.items.filter(({ spec }) => spec.group === GROUP) } as Json;
}

export class Command {
  readonly warnings: string[] = [];
  readonly cluster: OpenCluster;
  /** Resolves when the command is killed. Nothing that it waits for ever answers after that. */
  readonly killed: Promise<'killed'>;
  wasStruck = false;
  readonly #options: CommandOptions;
  readonly #interruption = new AbortController();
  readonly #death = new AbortController();
  readonly #burial = new AbortController();
  readonly #network: Network;
  /** The scripts that still run, by the script that stops each. */
  readonly #running = new Map<string, ChildProcess>();
  #steps = 0;

  constructor(options: CommandOptions) {
    this.#options = options;
    this.#network = new Network(options.outage, options.time.clock);
    const { site, namespace } = options;
    const transport = {
      ...site.client.transport,
      request: (request: TransportRequest) => this.#request(request),
    };
    const exec = (call: ExecCommand) => this.#exec(call);
    this.cluster = { client: createClient(transport), connection: { server: '' }, namespace, exec };
    setMaxListeners(0, this.#death.signal, this.#burial.signal, this.#interruption.signal);
    this.killed = once(this.#death.signal, 'abort').then(() => 'killed');
  }

  get work() {
    const warn = (...warning: Warning) => void this.warnings.push(warningLine(...warning));
    return { signal: this.#interruption.signal, warn };
  }

  /** After the run, a killed command fails, so that it closes its files. */
  bury(): void {
    this.#burial.abort();
    this.#interruption.abort(new Error('buried'));
  }

  get hadOutage(): boolean {
    return this.#network.hasFailed;
  }

  /** Without a description it does not count, and only keeps a dead command from going on. */
  async #step(step?: string): Promise<void> {
    const { interruption } = this.#options;
    if (step) this.#network.step(step);
    if (
      step &&
      interruption &&
      !this.wasStruck &&
      isMoment(interruption.step, ++this.#steps, step)
    ) {
      this.wasStruck = true;
      if (interruption.type === 'kill') this.#death.abort();
      else this.#interruption.abort(new OrdinalError('ORD_INTERRUPTED', 'interrupted'));
    }
    if (!this.#death.signal.aborted)
      return step ? await this.#options.interfere?.(step) : undefined;
    if (!this.#burial.signal.aborted) await once(this.#burial.signal, 'abort');
    throw new Error('killed');
  }

  async #request(request: TransportRequest) {
    const { site, time, admit } = this.#options;
    const { method, path, query, body } = request;
    // How often a lease is renewed depends on how long the programs of this machine take.
    const isRenewal = method === 'PATCH' && path.includes('/jobs/');
    const isWrite = method !== 'GET' && !query?.['dryRun'] && !isRenewal;
    const write = isWrite ? `${method} ${path} ${JSON.stringify(body)}` : undefined;
    await this.#step(write && `before ${write}`);
    this.#network.checkRequest();
    admit(request);
    const [, namespace, pod] = /namespaces\/(.*)\/pods\/(.*)\/log$/.exec(request.path) ?? [];
    if (pod) {
      this.#network.checkStream();
      return site.logs.get(`${namespace}/${pod}`) ?? '';
    }
    const isDiscovery = !isResourcePath(request.path) && request.path !== '/version';
    const reply = isDiscovery
      ? time.hold(site.discover(request.path))
      : site.client.transport.request(request);
    await Promise.allSettled([reply]);
    await this.#step(write && `after ${write}`);
    this.#network.checkRequest();
    return withoutBuiltInDefinitions(await reply);
  }

  async #exec(call: ExecCommand): Promise<ExecOutcome> {
    const { site, time, unreadable } = this.#options;
    await this.#scriptStep(`before ${call.command.at(-1)}`);
    const { spec } = await site.client
      .resource(pods)
      .get({ namespace: call.namespace, name: call.pod })
      .catch(() => {
        throw new StreamFailure('the pod does not exist');
      });
    const original = call.command.at(-1) ?? '';
    // The file system of this machine is not that of a member's container.
    if (original.includes('end-of-search'))
      return { exitCode: 0, stdout: Buffer.from(site.search(original)), stderr: Buffer.alloc(0) };
    if (call.command[0] === 'sync')
      return {
        exitCode: site.sync(call.command),
        stdout: Buffer.alloc(0),
        stderr: Buffer.alloc(0),
      };
    // No server runs in a simulated pod.
    if (original.includes(STILL_RECOVERING))
      return { exitCode: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) };
    const container = spec!.containers.find(({ name }) => name === call.container);
    const ofRedis = container && pretendRedis(container, call);
    if (ofRedis !== undefined)
      return { exitCode: 0, stdout: Buffer.from(ofRedis), stderr: Buffer.alloc(0) };
    if (original.includes('/proc/')) return await time.hold(this.#stop(original));
    let script = original;
    for (const { name, mountPath } of spec?.containers[0]?.volumeMounts ?? []) {
      const claim = spec?.volumes?.find((volume) => volume.name === name)?.persistentVolumeClaim;
      if (!claim) continue;
      const directory = await site.directoryOf(call.namespace, claim.claimName);
      if (original.includes(mountPath)) this.#options.onScript?.(original, directory);
      const place = unreadable.has(directory) ? `${directory}-missing` : directory;
      script = script.replaceAll(new RegExp(`${mountPath}\\b`, 'g'), place);
    }
    const isQuestion = script === original && !call.stdin && !call.onStdout;
    const running = time.hold(
      Promise.race([this.killed, answers.get(script) ?? this.#run(script, call)]),
    );
    await Promise.allSettled([running]);
    await this.#scriptStep(`after ${original}`);
    const outcome = await running;
    if (isQuestion) answers.set(script, outcome as ExecOutcome);
    return outcome as ExecOutcome;
  }

  async #scriptStep(step: string): Promise<void> {
    await this.#step();
    this.#network.step(step);
    this.#network.checkStream();
  }

  /** The real script would search all processes of this machine. */
  async #stop(script: string): Promise<ExecOutcome> {
    const child = this.#running.get(script);
    if (child) {
      process.kill(-child.pid!, 'SIGKILL');
      await once(child, 'exit');
    }
    return { exitCode: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) };
  }

  async #run(script: string, call: ExecCommand): Promise<ExecOutcome> {
    const { stdin = '', onStdout, onStderr, signal } = call;
    // The streams of a child process are sockets, which a script cannot open as /dev/fd/N.
    const child = spawn(
      'sh',
      ['-c', `exec 9>&2; { ( ${script}\n) 2>&9; echo "\n$?" >&9; } | cat`],
      { detached: true },
    );
    const stop = stopScript(call.command.at(-2) ?? '');
    this.#running.set(
      stop,
      child.once('exit', () => this.#running.delete(stop)),
    );
    const end = () => [child.stdin, child.stdout].forEach((stream) => stream.destroy());
    const ending = AbortSignal.any([this.#death.signal, ...(signal ? [signal] : [])]);
    ending.addEventListener('abort', end);
    const counted = (pieces: AsyncIterable<Buffer>) => this.#counted(pieces, script);
    const input =
      typeof stdin === 'string' || Buffer.isBuffer(stdin) ? Readable.from([stdin]) : counted(stdin);
    const read = async () => {
      if (!onStdout) return await buffer(child.stdout);
      for await (const piece of counted(child.stdout)) await onStdout(piece);
      return Buffer.alloc(0);
    };
    const readErrors = async () => {
      const pieces: Buffer[] = [];
      for await (const piece of child.stderr as AsyncIterable<Buffer>) {
        pieces.push(piece);
        onStderr?.(piece);
      }
      return Buffer.concat(pieces);
    };
    const isClosedEarly = ({ code }: NodeJS.ErrnoException) =>
      code === 'EPIPE' || code === 'ERR_STREAM_PREMATURE_CLOSE';
    const feeding = pipeline(input, child.stdin).catch((error: Error) => {
      if (!isClosedEarly(error)) throw error;
    });
    const reading = read();
    try {
      const [stdout, errors] = await Promise.all([reading, readErrors(), feeding]);
      const [, stderr = '', code] = /^(.*)\n(\d+)\n$/s.exec(errors.toString()) ?? [];
      return { exitCode: Number(code ?? 1), stdout, stderr: Buffer.from(stderr) };
    } finally {
      ending.removeEventListener('abort', end);
      end();
      if (!ending.aborted) await reading.catch(() => {});
      signal?.throwIfAborted();
    }
  }

  /** Steps lie at fixed offsets, however a pipe cuts the stream into pieces. */
  async *#counted(pieces: AsyncIterable<Buffer>, script: string): AsyncIterable<Buffer> {
    let bytes = 0;
    let nextStep = 0;
    for await (const piece of pieces) {
      await this.#step();
      for (bytes += piece.length; nextStep < bytes; nextStep += STEP_BYTES)
        await this.#step(`during ${script}`);
      this.#network.checkStream();
      yield piece;
    }
  }
}
