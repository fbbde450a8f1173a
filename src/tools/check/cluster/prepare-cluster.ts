// Provides each run with a cluster in which the application is ready and its workloads write: a
// copy of the checkpoint where that works, and a new installation otherwise.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { poll } from '../../../core/client/poll.ts';
import type { CheckOptions } from '../check-options.ts';
import type { CheckedCluster, ClusterSource } from '../checked-cluster.ts';
import { Application } from '../observe/application.ts';
import { diagnose } from '../observe/diagnose.ts';
import { runsPlainProcesses } from '../observe/node-runtime.ts';
import {
  areServersListening,
  recordListeningPorts,
  membersNotListening,
} from '../observe/ports.ts';
import { untilReady, readinessWaits, type ReadyWait } from '../observe/until-ready.ts';
import { whatIsNotReady, type ApplicationState } from '../plan/application-state.ts';
import { imagesOf, hasReadinessOrStartupProbe, targetsOf } from '../plan/layout.ts';
import { install, withStorageClasses } from './install.ts';
import type { Installer } from './installers.ts';
import { startTraffic, type Traffic } from './start-traffic.ts';
import { runShell, processContextForCluster } from './user-commands.ts';

/** The limit for each pod of a first start, besides image pulls and the pod's own probes. */
const FIRST_START_MS = 120_000;
/**
 * The default time limit of a recovery is this plus three times the duration of the first start.
 */
const RECOVERY_MS = 60_000;
/**
 * A copy of the checkpoint gets this long, plus twice the duration of the first start, to become
 * ready. Beyond that, a new installation is faster.
 */
const COPY_START_MS = 10_000;
const FIRST_WRITE_MS = 30_000;
const SETTLE_MS = 1000;
/**
 * How long a failing `--post-install` command is retried, because a container runs before its
 * server listens.
 */
const LISTENING_MS_MAX = 60_000;
/** The retry period for a server whose ports are unknown. */
const UNKNOWN_PORTS_MS = 10_000;
/**
 * How long a copy of the checkpoint must stay ready. Its saved pod statuses show ready until the
 * nodes report the real state.
 */
const COPY_SETTLE_MS = 600;

export interface PreparedCluster extends Traffic {
  readonly application: Application;
  /** The installer that installed the application. */
  readonly installer: Installer;
}

/**
 * Holds the cluster of one run, so that the cluster can be kept or stopped even if its start has
 * failed.
 */
export interface ClusterHolder {
  cluster?: CheckedCluster | undefined;
}

export async function stopCluster(slot: ClusterHolder): Promise<void> {
  const { cluster } = slot;
  slot.cluster = undefined;
  await cluster?.stop();
}

const HOST_PROGRAMS_NOTE =
  'With --images host, the programs of this machine ran in place of the images that this report names. Their versions and entry points may differ.';

export class ClusterPreparer {
  readonly notes = new Set<string>();
  firstStartMs = 0;
  readonly #source: ClusterSource;
  readonly #options: CheckOptions;
  #checkpoint: { start: () => Promise<CheckedCluster>; original: Application } | undefined;
  #wantsCheckpoint: boolean;
  #hasGivenUp = false;
  /**
   * How many workloads could not run on the first installation. On a copy of the checkpoint, that
   * number must not be higher.
   */
  #refusals = 0;

  constructor(
    source: ClusterSource,
    options: CheckOptions,
    { isRepeated }: { isRepeated: boolean },
  ) {
    this.#source = source;
    this.#options = options;
    this.#wantsCheckpoint = isRepeated;
  }

  get recoveryMs(): number {
    const seconds = Math.round((RECOVERY_MS + 3 * this.firstStartMs) / 1000);
    return this.#options.timeoutMs ?? 1000 * seconds;
  }

  /** Throws OrdinalError if the application or its workload does not work without any fault. */
  async prepare(slot: ClusterHolder, installer: Installer): Promise<PreparedCluster> {
    const isCurrent = installer === this.#options.installer;
    const copy = isCurrent ? await this.#copy(slot) : undefined;
    if (copy) return { ...copy, installer };
    const application = await this.#install(slot, installer);
    if (isCurrent && this.#wantsCheckpoint) await this.#save(application);
    const timeoutMs = this.#options.timeoutMs ?? FIRST_WRITE_MS + this.firstStartMs;
    const traffic = await startTraffic(application, this.#options, timeoutMs);
    if (isCurrent) this.#refusals = traffic.layout.refused.length;
    await recordListeningPorts(application);
    return { application, installer, ...traffic };
  }

  async #install(slot: ClusterHolder, installer: Installer): Promise<Application> {
    const options = this.#options;
    options.onProgress?.('starting a cluster');
    await stopCluster(slot);
    slot.cluster = await this.#source.start();
    const installation = {
      foreign: new Set<string>(),
      ports: new Map(),
      stateFolder: options.makeFolder(),
    };
    const everything = new Application(slot.cluster, installation);
    if (options.setup !== undefined) {
      options.onProgress?.('running the setup');
      const failure = await install(everything, options.setup, options);
      if (failure !== undefined)
        throw new OrdinalError('ORD_CHECK_INSTALL', `--setup failed: ${failure}`);
      const wait = { settleMs: 0, waitsOf: whatIsNotReady, isBeforeSetup: true };
      await this.#untilStarted(everything, 'what --setup has installed', wait);
    }
    const application = await everything.next();
    options.onProgress?.('installing the application');
    const startMs = monotonicMs(systemClock);
    const refusal = await install(application, installer.install, options);
    if (refusal !== undefined) {
      throw new OrdinalError('ORD_CHECK_INSTALL', `cannot install the application: ${refusal}`);
    }
    await refuseHostPrograms(application, options);
    await this.#postInstall(application);
    await this.#untilStarted(application, 'the application', { settleMs: SETTLE_MS });
    this.firstStartMs ||= monotonicMs(systemClock) - startMs;
    await refuseHostPrograms(application, options);
    const state = await application.read();
    if (
      options.allowsHostPrograms &&
      state.groups.flatMap(imagesOf).some((image) => image !== 'host')
    )
      this.notes.add(HOST_PROGRAMS_NOTE);
    application.expectMembers(state);
    for (const { object, members } of targetsOf(state)) {
      if (members.every(({ pod }) => hasReadinessOrStartupProbe(pod))) continue;
      this.notes.add(
        `${object} has no readiness probe, so Kubernetes takes a member for ready as soon as it runs, and a rollout or a drain does not wait for it. Between two faults, the check waits until its ports are open again.`,
      );
    }
    return application;
  }

  async #postInstall(application: Application): Promise<void> {
    const { postInstall } = this.#options;
    if (postInstall === undefined) return;
    await this.#untilStarted(application, 'the application', {
      settleMs: SETTLE_MS,
      waitsOf: notRunning,
      isBeforeSetup: true,
    });
    this.#options.onProgress?.('running --post-install');
    const [first] = targetsOf(await application.read());
    const variables = {
      NAMESPACE: first?.namespace ?? '',
      STATE_DIR: application.installation.stateFolder,
    };
    const startMs = monotonicMs(systemClock);
    const attempt = async () => {
      const wasListening =
        (await areServersListening(application)) ??
        monotonicMs(systemClock) - startMs > UNKNOWN_PORTS_MS;
      const tools = processContextForCluster(application.cluster, this.#options);
      return { wasListening, failure: await runShell(postInstall, tools, variables) };
    };
    const { last } = await poll(
      attempt,
      ({ wasListening, failure }) => wasListening || failure === undefined,
      { timeoutMs: LISTENING_MS_MAX, intervalMs: SETTLE_MS, signal: this.#options.signal },
    );
    const { failure } = last;
    if (failure === undefined) return;
    const message = [`--post-install failed: ${failure}`, ...(await evidenceOf(application))];
    throw new OrdinalError('ORD_CHECK_INSTALL', message.join('\n'));
  }

  async #untilStarted(
    application: Application,
    what: string,
    wait: Omit<ReadyWait, 'timeoutMs'>,
  ): Promise<void> {
    const { timeoutMs = FIRST_START_MS } = this.#options;
    const waits = await withStorageClasses(application.cluster, () =>
      untilReady(application, { ...wait, timeoutMs, isFirstStart: true }, this.#options),
    );
    if (waits.length === 0) return;
    const evidence = await evidenceOf(application);
    const message = [`${what} did not become ready: ${waits.join('; ')}`, ...evidence].join('\n');
    throw new OrdinalError('ORD_CHECK_INSTALL', message);
  }

  async #save(original: Application): Promise<void> {
    this.#wantsCheckpoint = false;
    if (!this.#source.save) return;
    this.#options.onProgress?.('saving a checkpoint');
    try {
      const start = await this.#source.save(original.cluster);
      // The application is copied, because the first scenario may change the original's expected
      // members.
      this.#checkpoint = { start, original: original.in(original.cluster) };
    } catch (error) {
      this.#options.signal.throwIfAborted();
      this.#giveUpCheckpoint(`no checkpoint could be saved (${errorMessage(error)})`);
    }
  }

  async #copy(slot: ClusterHolder): Promise<Omit<PreparedCluster, 'installer'> | undefined> {
    if (!this.#checkpoint) return undefined;
    const { start, original } = this.#checkpoint;
    const options = this.#options;
    options.onProgress?.('starting a cluster from the checkpoint');
    await stopCluster(slot);
    const timeoutMs = COPY_START_MS + 2 * this.firstStartMs;
    try {
      const application = original.in((slot.cluster = await start()));
      const waits = await untilReady(application, { timeoutMs, settleMs: COPY_SETTLE_MS }, options);
      if (waits.length > 0) throw new Error(waits.join('; '));
      const isListening = (silent: string[]) => silent.length === 0;
      const { last } = await poll(() => membersNotListening(application), isListening, {
        timeoutMs,
        signal: options.signal,
      });
      if (last.length > 0) throw new Error(`${last.join(', ')} did not listen`);
      const traffic = await startTraffic(application, options, timeoutMs);
      if (traffic.layout.refused.length <= this.#refusals) return { application, ...traffic };
      for (const workload of traffic.workloads) workload.close();
      throw new Error(traffic.layout.refused[0]?.cause);
    } catch (error) {
      options.signal.throwIfAborted();
      this.#giveUpCheckpoint(
        `it did not recover quickly from the checkpoint (${errorMessage(error)})`,
      );
      return undefined;
    }
  }

  #giveUpCheckpoint(cause: string): void {
    if (this.#hasGivenUp) return;
    this.#checkpoint = undefined;
    this.#hasGivenUp = true;
    this.notes.add(`The application was installed again for later scenarios, because ${cause}.`);
  }
}

/**
 * Describes the groups whose existing pods are not all running. Missing members are tolerated,
 * because with OrderedReady only the first member runs until a command makes it ready.
 */
function notRunning(state: ApplicationState): string[] {
  const groups = targetsOf(state);
  if (groups.length === 0) return readinessWaits(state);
  return groups
    .filter(
      ({ members }) =>
        members.length === 0 || members.some(({ pod }) => pod.status?.phase !== 'Running'),
    )
    .map(({ object }) => `the pods of ${object} are not running`);
}

/**
 * Throws if the application needs an image but pods run as plain processes. They would run whatever
 * program of the same name this machine has.
 */
async function refuseHostPrograms(application: Application, options: CheckOptions): Promise<void> {
  if (options.allowsHostPrograms || application.cluster.namespace !== undefined) return;
  if (!(await runsPlainProcesses(application.client))) return;
  const image = (await application.read()).groups.flatMap(imagesOf).find((name) => name !== 'host');
  if (image === undefined) return;
  throw new OrdinalError(
    'ORD_CHECK_IMAGE',
    `the image ${image} cannot run, because this user gets no sandbox: that needs root or user namespaces`,
    {
      action:
        'see `ordinal doctor`; run the check with sudo or --in docker, or use the programs of this machine with --images host',
    },
  );
}

async function evidenceOf(application: Application) {
  const { why, logs } = await diagnose(application, []);
  const log = logs.flatMap(({ member, lines }) => lines.map((line) => `log of ${member}: ${line}`));
  return [why, ...log];
}
