// Provides each scenario with a cluster in which the application is ready and its workload runs:
// a copy of the checkpoint where that works, and a new installation otherwise.
import { sleep, steadyMs, systemClock } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { Application } from './application.ts';
import type { CheckOptions } from './check-options.ts';
import type { CheckedCluster, ClusterSource } from './checked-cluster.ts';
import { Clients } from './clients.ts';
import type { Installer } from './installers.ts';

/** The limit for each pod of a first start, besides image pulls and the pod's own probes. */
const FIRST_START_MS = 120_000;
/** A recovery may take this long, and three times the first start. */
const RECOVERY_MS = 60_000;
/** After this long, and twice the first start, a new installation is the quicker way. */
const COPY_START_MS = 10_000;
const FIRST_WRITE_MS = 30_000;
/** The workload runs this long before the first fault, so that there is data to lose. */
const WARM_UP_MS = 700;
const SETTLE_MS = 1000;
const STORAGE_POLL_MS = 300;

export interface Prepared {
  readonly application: Application;
  readonly clients: Clients | undefined;
}

/** Runs `work` while the StorageClasses that it asks for are provided. */
async function withStorage<T>(cluster: CheckedCluster, work: () => Promise<T>): Promise<T> {
  const done = new AbortController();
  const providing = async () => {
    while (cluster.provideStorage && !done.signal.aborted) {
      await sleep(systemClock, STORAGE_POLL_MS, done.signal);
      // A PVC that stays pending shows the cause better than this error would.
      await cluster.provideStorage().catch(() => {});
    }
  };
  const provided = providing();
  try {
    return await work();
  } finally {
    done.abort();
    await provided;
  }
}

/** Returns the message if the application is rejected. */
export function install(installer: Installer, cluster: CheckedCluster, options: CheckOptions) {
  return withStorage(cluster, () => installer(cluster, options));
}

export class Preparer {
  readonly notes: string[] = [];
  /** The cluster that is running at the moment. */
  cluster: CheckedCluster | undefined;
  readonly #source: ClusterSource;
  readonly #options: CheckOptions;
  #firstStartMs = 0;
  #checkpoint: { start: () => Promise<CheckedCluster>; original: Application } | undefined;
  #wantsCheckpoint: boolean;

  constructor(source: ClusterSource, options: CheckOptions) {
    this.#source = source;
    this.#options = options;
    this.#wantsCheckpoint = options.scenarios.length > 1;
  }

  get recoveryMs(): number {
    const seconds = Math.round((RECOVERY_MS + 3 * this.#firstStartMs) / 1000);
    return this.#options.timeoutMs ?? 1000 * seconds;
  }

  /** Throws OrdinalError if the application or its workload does not work without any fault. */
  async prepare(installer: Installer): Promise<Prepared> {
    const isCurrent = installer === this.#options.installer;
    const copy = isCurrent ? await this.#copy() : undefined;
    if (copy) return copy;
    const application = await this.#install(installer);
    if (isCurrent && this.#wantsCheckpoint) await this.#save(application);
    const timeoutMs = this.#options.timeoutMs ?? FIRST_WRITE_MS + this.#firstStartMs;
    return { application, clients: await this.#startClients(application, timeoutMs) };
  }

  async stop(): Promise<void> {
    const { cluster } = this;
    this.cluster = undefined;
    await cluster?.stop();
  }

  async #install(installer: Installer): Promise<Application> {
    const options = this.#options;
    options.onProgress?.('starting a cluster');
    await this.stop();
    const cluster = (this.cluster = await this.#source.start());
    const everything = new Application(cluster, options.signal, new Set());
    if (options.setup !== undefined) {
      options.onProgress?.('running the setup');
      const failure = await install(options.setup, cluster, options);
      if (failure !== undefined) {
        throw new OrdinalError('ORD_CHECK_INSTALL', `--setup failed: ${failure}`);
      }
      await this.#untilStarted(everything, { needsSets: false });
    }
    const application = await everything.next();
    options.onProgress?.('installing the application');
    const startMs = steadyMs(systemClock);
    const refusal = await install(installer, cluster, options);
    if (refusal !== undefined) {
      throw new OrdinalError('ORD_CHECK_INSTALL', `cannot install the application: ${refusal}`);
    }
    await this.#untilStarted(application, { needsSets: true });
    this.#firstStartMs ||= steadyMs(systemClock) - startMs;
    return application;
  }

  async #untilStarted(
    application: Application,
    { needsSets }: { needsSets: boolean },
  ): Promise<void> {
    const { timeoutMs } = this.#options;
    const what = needsSets ? 'the application' : 'what --setup has installed';
    const waits = await withStorage(application.cluster, () =>
      application.untilReady({
        timeoutMs: timeoutMs ?? FIRST_START_MS,
        settleMs: needsSets ? SETTLE_MS : 0,
        isFirstStart: true,
        needsSets,
      }),
    );
    if (waits.length === 0) return;
    const message = `${what} did not become ready: ${waits.join('; ')}`;
    throw new OrdinalError('ORD_CHECK_INSTALL', `${message}\n${await application.explain()}`);
  }

  async #save(original: Application): Promise<void> {
    this.#wantsCheckpoint = false;
    if (!this.#source.save) return;
    this.#options.onProgress?.('saving a checkpoint');
    try {
      this.#checkpoint = { start: await this.#source.save(original.cluster), original };
    } catch (error) {
      this.#options.signal.throwIfAborted();
      this.#giveUpCheckpoint(`no checkpoint could be saved (${errorMessage(error)})`);
    }
  }

  async #copy(): Promise<Prepared | undefined> {
    if (!this.#checkpoint) return undefined;
    const { start, original } = this.#checkpoint;
    this.#options.onProgress?.('starting a cluster from the checkpoint');
    await this.stop();
    const timeoutMs = COPY_START_MS + 2 * this.#firstStartMs;
    try {
      const application = original.in((this.cluster = await start()));
      const waits = await application.untilReady({ timeoutMs, settleMs: SETTLE_MS });
      if (waits.length > 0) throw new Error(waits.join('; '));
      return { application, clients: await this.#startClients(application, timeoutMs) };
    } catch (error) {
      this.#options.signal.throwIfAborted();
      const cause = errorMessage(error);
      this.#giveUpCheckpoint(`it did not recover quickly from the checkpoint (${cause})`);
      return undefined;
    }
  }

  #giveUpCheckpoint(cause: string): void {
    this.#checkpoint = undefined;
    this.notes.push(`The application was installed again for later scenarios, because ${cause}.`);
  }

  async #startClients(application: Application, timeoutMs: number): Promise<Clients | undefined> {
    if (!this.#options.workload) return undefined;
    this.#options.onProgress?.('starting the workload');
    const clients = new Clients(application, this.#options);
    const refuse = (problem: string) => {
      clients.close();
      return new OrdinalError('ORD_CHECK_WORKLOAD', `before any fault, ${problem}`);
    };
    if (!(await clients.restart(timeoutMs)))
      throw refuse(`no write succeeded: ${clients.lastError}`);
    await clients.untilWritten(systemClock.now() + WARM_UP_MS, timeoutMs);
    const answer = await clients.readBack(timeoutMs);
    if ('error' in answer) throw refuse(`the read command failed: ${answer.error}`);
    const [missing] = answer.missing;
    if (missing)
      throw refuse(
        `the read command did not print the acknowledged ID ${missing.id}; it printed ${JSON.stringify(clients.lastOutput)}`,
      );
    return clients;
  }
}
