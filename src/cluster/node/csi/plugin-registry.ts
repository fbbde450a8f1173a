// Registers the CSI drivers of a node, through their sockets in `plugins_registry`.
import { watch, type FSWatcher } from 'node:fs';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { backoffMs } from '../../../core/base/pure/backoff.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { pathOnMachine, PLUGIN_REGISTRY, PLUGINS } from '../kubelet-directory.ts';
import { applyLatestOnly } from '../runtime/apply-latest-only.ts';
import { announceDriver, withdrawDriver, type CsiNodeTarget } from './announce-driver.ts';
import {
  GET_INFO,
  NODE_GET_CAPABILITIES,
  NODE_GET_INFO,
  NOTIFY_REGISTRATION_STATUS,
} from './csi-messages.ts';
import { createGrpcSocketCaller, type GrpcCall } from './socket-caller.ts';

export interface CsiDriver {
  readonly call: GrpcCall;
  /** Numbers as in CAPABILITY. */
  readonly capabilities: ReadonlySet<number>;
}

export interface PluginRegistryOptions extends CsiNodeTarget {
  /** The kubelet's directory, which pods see as /var/lib/kubelet. */
  readonly directory: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The back-off for failed registrations. The socket of a dead driver remains until the driver
 * restarts.
 */
const RETRY = { initialMs: 250, maxMs: 30_000 };
/** The polling interval, in case the machine has run out of inotify watches. */
const POLL_MS = 5000;

/** A socket of the directory. */
interface Plugin {
  /** Distinguishes a recreated socket with the same name. */
  readonly identity: string;
  /** The driver's name, once it is registered. */
  driver?: string;
  failures: number;
  retryAtMs: number;
}

export class PluginRegistry implements Runnable {
  readonly #options: PluginRegistryOptions;
  readonly #directory: string;
  readonly #drivers = new Map<string, CsiDriver>();
  /** By path. */
  readonly #plugins = new Map<string, Plugin>();
  readonly #look = applyLatestOnly(() => (this.#looking = this.#lookAround()));
  #looking = Promise.resolve();
  #watcher: FSWatcher | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: PluginRegistryOptions) {
    this.#options = options;
    this.#directory = join(options.directory, PLUGIN_REGISTRY);
  }

  /** Undefined while it is not there. */
  driver(name: string): CsiDriver | undefined {
    return this.#drivers.get(name);
  }

  /** Does not wait for drivers. */
  async start(): Promise<void> {
    for (const name of [PLUGINS, PLUGIN_REGISTRY]) {
      await mkdir(join(this.#options.directory, name), { recursive: true, mode: 0o750 });
    }
    try {
      this.#watcher = watch(this.#directory, () => this.#look(undefined));
      this.#watcher.on('error', () => this.#watcher?.close());
    } catch (error) {
      const { logger } = this.#options;
      logger.warn('storage drivers are discovered by polling', { error: errorMessage(error) });
    }
    this.#look(undefined);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#watcher?.close();
    this.#timer?.cancel();
    await this.#looking;
  }

  async #lookAround(): Promise<void> {
    if (this.#isStopped) return;
    try {
      const found = await this.#sockets();
      for (const [path, { identity, driver }] of this.#plugins) {
        if (found.get(path) === identity) continue;
        this.#plugins.delete(path);
        if (driver !== undefined) await this.#remove(driver, { isReplaced: found.has(path) });
      }
      for (const [path, identity] of found) {
        const plugin = this.#plugins.get(path) ?? { identity, failures: 0, retryAtMs: 0 };
        this.#plugins.set(path, plugin);
        await this.#take(path, plugin);
      }
    } catch (error) {
      this.#options.logger.warn('cannot discover storage drivers', { error: errorMessage(error) });
    }
    this.#wake();
  }

  /** Path → identity. */
  async #sockets(): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (const name of await readdir(this.#directory)) {
      const path = join(this.#directory, name);
      const stats = await stat(path).catch(() => undefined);
      if (stats?.isSocket()) found.set(path, `${stats.ino} ${stats.birthtimeMs}`);
    }
    return found;
  }

  #wake(): void {
    const { clock } = this.#options;
    this.#timer?.cancel();
    if (this.#isStopped) return;
    const waiting = [...this.#plugins.values()].filter(({ driver }) => driver === undefined);
    const times = waiting.map(({ retryAtMs }) => retryAtMs);
    if (this.#watcher === undefined) times.push(monotonicMs(clock) + POLL_MS);
    if (times.length === 0) return;
    const delayMs = Math.max(Math.min(...times) - monotonicMs(clock), 0);
    this.#timer = clock.schedule(delayMs, () => this.#look(undefined));
  }

  async #take(path: string, plugin: Plugin): Promise<void> {
    const { clock, logger } = this.#options;
    if (plugin.driver !== undefined || monotonicMs(clock) < plugin.retryAtMs) return;
    const registration = createGrpcSocketCaller(path, clock);
    try {
      const info = await registration(GET_INFO, {});
      const { name = '', type } = info;
      try {
        if (type !== 'CSIPlugin') throw new Error(`no handler registered for plugin type: ${type}`);
        await this.#open(name, info.endpoint ?? '');
      } catch (error) {
        await registration(NOTIFY_REGISTRATION_STATUS, { error: errorMessage(error) });
        throw error;
      }
      await registration(NOTIFY_REGISTRATION_STATUS, { pluginRegistered: true });
      plugin.driver = name;
      logger.info('storage driver registered', { driver: name });
    } catch (error) {
      plugin.retryAtMs = monotonicMs(clock) + backoffMs(plugin.failures++, RETRY);
      logger.debug('cannot register the storage driver', { path, error: errorMessage(error) });
    }
  }

  async #open(name: string, endpoint: string): Promise<void> {
    const { directory, clock } = this.#options;
    const call = createGrpcSocketCaller(
      pathOnMachine(endpoint.replace(/^unix:(\/\/)?/, ''), directory),
      clock,
    );
    const { capabilities = [] } = await call(NODE_GET_CAPABILITIES, {});
    const info = await call(NODE_GET_INFO, {});
    await announceDriver(this.#options, name, info);
    const types = capabilities.map(({ rpc }) => rpc?.type ?? 0);
    this.#drivers.set(name, { call, capabilities: new Set(types) });
  }

  /**
   * Forgets a driver. One that is only restarting stays in the CSINode, because pods that need it
   * may be about to be scheduled.
   */
  async #remove(name: string, { isReplaced }: { isReplaced: boolean }): Promise<void> {
    this.#drivers.delete(name);
    if (!isReplaced) await withdrawDriver(this.#options, name);
    this.#options.logger.info('storage driver unregistered', { driver: name });
  }
}
