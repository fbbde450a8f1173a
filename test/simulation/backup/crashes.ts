// Servers without a probe that exit some seconds after their start, and the kubelet that restarts
// them. They are ready whenever they run.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerStatus, Pod } from '../../../src/core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../src/core/api/meta/object.ts';
import { ignoring, isConflict, isNotFound } from '../../../src/core/api/meta/status-error.ts';
import { formatTime } from '../../../src/core/base/pure/time.ts';
import { claimNamesOf } from './owned-application.ts';
import type { Site } from './site.ts';
import type { Stage } from './stage.ts';

/** A server crashes on a volume that has this file. */
export const BAD_FILE = 'bad-page';
const BACK_OFF_MS = 10_000;

const EXITS = {
  data: { exitCode: 1, reason: 'Error', log: 'FATAL: invalid page in block 7' },
  memory: { exitCode: 137, reason: 'OOMKilled', log: 'reading the table' },
  peer: { exitCode: 1, reason: 'Error', log: 'connect to queue:5672 failed: connection refused' },
};
type Cause = keyof typeof EXITS;

export class Crashes {
  /** While it is set, the servers that start crash for a cause other than their data. */
  lack: Exclude<Cause, 'data'> | undefined;
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #afterMs: number;
  readonly #seen = new Set<string>();

  constructor(stage: Stage, site: Site) {
    this.#stage = stage;
    this.#site = site;
    this.#afterMs = stage.pick([1000, 5000, 25_000]);
    const { onStart } = site;
    site.onStart = (pod) => onStart(pod).then(() => this.#start(pod));
  }

  async #start(pod: Pod): Promise<void> {
    if (nameOf(pod).startsWith('ordinal-') || this.#seen.has(uidOf(pod))) return;
    this.#seen.add(uidOf(pod));
    let cause: Cause | undefined = this.lack;
    for (const name of claimNamesOf(pod)) {
      const directory = await this.#site.directoryOf(namespaceOf(pod), name);
      if (existsSync(join(directory, BAD_FILE))) cause ??= 'data';
    }
    this.#site.logs.set(keyOf(pod), cause ? EXITS[cause].log : 'listening');
    if (cause) this.#crashLater(pod, cause, 0);
  }

  #crashLater(pod: Pod, cause: Cause, restartCount: number): void {
    const { clock } = this.#stage.time;
    const { exitCode, reason } = EXITS[cause];
    clock.schedule(this.#afterMs, () => {
      const lastState = { terminated: { exitCode, reason, finishedAt: formatTime(clock.now()) } };
      const waiting = { reason: 'CrashLoopBackOff' };
      if (!this.#report(pod, { ready: false, state: { waiting }, lastState })) return;
      clock.schedule(BACK_OFF_MS, () => {
        const again = { ready: true, state: { running: {} }, restartCount: restartCount + 1 };
        if (this.#report(pod, again)) this.#crashLater(pod, cause, restartCount + 1);
      });
    });
  }

  /** Returns false if the pod no longer runs. */
  #report(pod: Pod, change: Partial<ContainerStatus>): boolean {
    const live = this.#site.pods.find((other) => uidOf(other) === uidOf(pod));
    if (!live || isTerminating(live)) return false;
    const status = {
      conditions: [{ type: 'Ready', status: change.ready ? 'True' : 'False' }],
      containerStatuses: live.status?.containerStatuses?.map((containerStatus) => ({
        ...containerStatus,
        ...change,
      })),
    };
    void this.#site
      .patch(live, { metadata: { uid: uidOf(live) }, status }, '/status')
      .catch(ignoring((error) => isNotFound(error) || isConflict(error)));
    return true;
  }
}
