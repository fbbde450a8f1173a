// The logs of a node's pods where collectors look for them, as the Container Runtime Interface lays
// them out. Pods know the directory as /var/log (volume/node-paths.ts):
//   pods/<namespace>_<pod>_<uid>/<container>/<attempt>.log
//   containers/<pod>_<namespace>_<container>-<id>.log        a link to it
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { LOG_DIRECTORY, nodeLogDirectory } from '../kubelet-directory.ts';
import type { PodDirectories } from '../pod-directories.ts';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from '../runtime/runtime.ts';

export interface NodeLogsOptions {
  readonly stateDir: string;
  readonly runtime: ContainerRuntime;
  readonly directories: PodDirectories;
  readonly logger: Logger;
}

type PodName = Pick<PodSandbox, 'namespace' | 'name' | 'uid'>;

const NAME_BYTES_MAX = 255;
/** Log collectors expect IDs of this length. Those of earlier releases are shorter. */
const ID_DIGITS = 64;

/** Truncates the pod's name to fit a file name. The suffix keeps it unique. */
function fileName(before: string, pod: string, after: string): string {
  return before + pod.slice(0, NAME_BYTES_MAX - before.length - after.length) + after;
}

const directoryName = ({ namespace, name, uid }: PodName) =>
  fileName(`${namespace}_`, name, `_${uid}`);

/** Maintains the node's log directory. Start it after the container runtime. */
export class NodeLogs implements Runnable {
  readonly #options: NodeLogsOptions;
  readonly #pods: string;
  readonly #containers: string;
  /** By container id. */
  readonly #links = new Map<string, string>();
  #unsubscribe = () => {};

  constructor(options: NodeLogsOptions) {
    this.#options = options;
    this.#pods = join(nodeLogDirectory(options.stateDir), 'pods');
    this.#containers = join(nodeLogDirectory(options.stateDir), 'containers');
  }

  async start(): Promise<void> {
    const { runtime } = this.#options;
    this.#carefully(() => {
      for (const path of [this.#pods, this.#containers]) mkdirSync(path, { recursive: true });
      for (const container of runtime.listContainers()) this.#link(container);
      const wanted = new Set(this.#links.values());
      const found = readdirSync(this.#containers).map((name) => join(this.#containers, name));
      for (const path of found) if (!wanted.has(path)) rmSync(path, { force: true });
    });
    this.#unsubscribe = runtime.onContainerChange((id) => this.#carefully(() => this.#follow(id)));
  }

  async stop(): Promise<void> {
    this.#unsubscribe();
  }

  /** Creates the pod's log directory. Call this before its first log is written. */
  prepare(pod: Pod): void {
    this.#place({ namespace: namespaceOf(pod), name: nameOf(pod), uid: uidOf(pod) });
  }

  /** Only logs failures, such as a full disk, because pods run without these links. */
  #carefully(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#options.logger.warn('cannot link container logs into /var/log', {
        error: errorMessage(error),
      });
    }
  }

  #place(pod: PodName): void {
    const own = this.#options.directories.logs(pod.uid);
    const found = lstatSync(own, { throwIfNoEntry: false });
    const shown = join(this.#pods, directoryName(pod));
    if (!found?.isSymbolicLink()) {
      if (found && existsSync(shown)) return;
      // Move the log directory of an earlier release. Open files stay valid.
      if (found) renameSync(own, shown);
      mkdirSync(dirname(own), { recursive: true });
      symlinkSync(relative(dirname(own), shown), own);
    }
    mkdirSync(shown, { recursive: true });
  }

  #follow(id: string): void {
    const container = this.#options.runtime.findContainer(id);
    const link = this.#links.get(id);
    if (container && link === undefined) this.#link(container);
    if (container || link === undefined) return;
    this.#links.delete(id);
    rmSync(link, { force: true });
  }

  #link({ id, sandboxId, name, attempt }: ContainerStatus): void {
    const pod = this.#options.runtime.findPodSandbox(sandboxId);
    if (!pod) return;
    this.#place(pod);
    const after = `_${pod.namespace}_${name}-${id.padEnd(ID_DIGITS, '0')}.log`;
    const link = join(this.#containers, fileName('', pod.name, after));
    this.#links.set(id, link);
    if (lstatSync(link, { throwIfNoEntry: false })) return;
    symlinkSync(join(LOG_DIRECTORY, 'pods', directoryName(pod), name, `${attempt}.log`), link);
  }
}
