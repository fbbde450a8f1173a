// Lets a pod's containers run, or kills them and prevents their restart. Each container mounts a
// subdirectory of a shared volume, the gate. Shutting the gate replaces that subdirectory with a
// file, so the kubelet refuses to start the containers.
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { FENCE_GATE_SUBPATH } from '../../../statefulset/controller/plan/fencing/guard-container.ts';

/**
 * How often the kill is repeated after the gate is shut. A container that was just starting
 * survives at most this long.
 */
const KILL_PERIOD_MS = 100;

export interface FenceGateOptions {
  /** The volume that all containers of the pod share. */
  readonly folder: string;
  readonly clock: Clock;
  /** Ends all other processes of the pod. */
  readonly killOthers: () => void;
}

export class FenceGate {
  readonly #options: FenceGateOptions;
  #killing: Timer | undefined;

  constructor(options: FenceGateOptions) {
    this.#options = options;
  }

  open(): void {
    this.#killing?.cancel();
    this.#killing = undefined;
    const path = join(this.#options.folder, FENCE_GATE_SUBPATH);
    try {
      mkdirSync(path, { recursive: true });
    } catch {
      // The gate is shut, which means that a file is in place of the parent directory.
      rmSync(join(path, '..'), { force: true });
      mkdirSync(path, { recursive: true });
    }
  }

  shut(): void {
    if (this.#killing) return;
    this.#block();
    this.#kill();
  }

  /**
   * Replaces the gate's parent directory with a file. It loops, because the kubelet may recreate
   * the directory between the rename and the write.
   */
  #block(): void {
    const { folder } = this.#options;
    const parent = join(folder, FENCE_GATE_SUBPATH, '..');
    const aside = join(folder, 'shut');
    for (;;) {
      rmSync(aside, { recursive: true, force: true });
      try {
        writeFileSync(parent, 'the pod has lost its lease\n', { flag: 'wx' });
        return;
      } catch {
        renameSync(parent, aside);
      }
    }
  }

  #kill(): void {
    const { clock, killOthers } = this.#options;
    killOthers();
    this.#killing = clock.schedule(KILL_PERIOD_MS, () => this.#kill());
  }
}

/** Matches process 1 of a pod that shares its process namespace. */
const PAUSE = /^(\S*\/)?(pause|catatonit)\b|^sh -c cd \/; while :; do sleep/;

/**
 * Returns a function that kills all other processes of the pod. Throws OrdinalError `ORD_GUARD` if
 * the visible processes do not seem to be a pod's, because the guard must never kill anything
 * outside its pod.
 */
export function podKiller(folder: string, podUid: string): () => void {
  const first = readFileSync('/proc/1/cmdline', 'utf8').replaceAll('\0', ' ');
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
  const mount = mounts.find((line) => line.includes(` ${folder} `));
  // A mount that a kubelet has created is accepted too, because a kubelet honours
  // shareProcessNamespace even if its sandbox image does not run `pause`.
  const isOfKubelet = mount?.includes(`/${podUid}/volumes/kubernetes.io~empty-dir/`) === true;
  if (mount === undefined || !(PAUSE.test(first) || (isOfKubelet && process.pid !== 1))) {
    throw new OrdinalError(
      'ORD_GUARD',
      'the fencing sidecar is not running in a pod with a shared process namespace',
      {
        action: 'fencing requires sandboxed pods; see `ordinal doctor`',
      },
    );
  }
  return () => {
    try {
      process.kill(-1, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  };
}
