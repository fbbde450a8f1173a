// Writes to disk what a hook or a save has left in the page cache. The drivers of EBS and Azure
// Disk cut the block device, so their snapshots would lack it.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { withTimeout } from '../../../../core/base/with-timeout.ts';
import { execIn, type OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  createHelper,
  mountPathOf,
  outputOf,
  outputOrThrow,
  type Helper,
} from '../../../../core/volume-copy/helper-job.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { forbidsSecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { readerBeside, type PodVolumes } from '../../../stops/reader-beside.ts';
import { flushCommand, placesOf } from './plan-flush.ts';

type Flush = () => Promise<unknown>;

export class VolumeFlusher {
  /** Why the snapshot of a PVC may lack writes. */
  readonly failures = new Map<PersistentVolumeClaim, string>();
  readonly #cluster: OpenCluster;
  readonly #work: OperationContext;
  readonly #flushes: Flush[] = [];
  readonly #helpers: Helper[] = [];

  constructor(cluster: OpenCluster, work: OperationContext) {
    this.#cluster = cluster;
    // The loss of such a helper pod is no reason to restart the whole backup.
    this.#work = { ...work, onHelperLost: undefined };
  }

  /**
   * Call it before the hooks, which may lock the application. It finds a container with `sync` for
   * each PVC, or else starts a helper pod when `mayStartHelper` has resolved.
   */
  async prepare(volumes: PodVolumes, mayStartHelper: Promise<unknown>): Promise<void> {
    const rest: PersistentVolumeClaim[] = [];
    for (const claim of volumes.claims) {
      const flush = await this.#inPod(claim, volumes);
      if (flush) this.#flushes.push(this.#recording([claim], volumes, flush));
      else rest.push(claim);
    }
    if (rest.length === 0) return;
    await mayStartHelper;
    await this.#recording(rest, volumes, () => this.#inHelper({ ...volumes, claims: rest }))();
  }

  async flush(): Promise<void> {
    await Promise.all(this.#flushes.map((flush) => flush()));
  }

  async removeHelpers(): Promise<void> {
    await Promise.all(this.#helpers.map((helper) => helper.remove()));
  }

  /** The trial also leaves less to write while the application is locked. */
  async #inPod(claim: PersistentVolumeClaim, { pod }: PodVolumes): Promise<Flush | undefined> {
    for (const { container, path } of placesOf(claim, pod)) {
      const target = { namespace: namespaceOf(pod), pod: nameOf(pod), container };
      const call = { ...target, command: flushCommand(claim, path) };
      const flush = async () => {
        const signal = withTimeout(this.#work.signal, timeoutOf(this.#work));
        outputOrThrow(await execIn(this.#cluster, { ...call, signal }));
        return true;
      };
      if (await flush().catch(() => this.#work.signal.throwIfAborted())) return flush;
    }
    return undefined;
  }

  async #inHelper(volumes: PodVolumes): Promise<void> {
    const { claims } = volumes;
    if (claims.some(forbidsSecondMount))
      throw new Error('no container runs `sync -f`, and no second pod may mount the PVC');
    const helper = await createHelper(
      this.#cluster,
      readerBeside(this.#cluster, volumes),
      this.#work,
    );
    this.#helpers.push(helper);
    await helper.start();
    const commands = claims.map((claim, at) => flushCommand(claim, mountPathOf(at)).join(' '));
    const flush = () => outputOf(helper, commands.join(' && '));
    this.#flushes.push(this.#recording(claims, volumes, flush));
  }

  /** The result fails only if the backup is aborted. */
  #recording(claims: PodVolumes['claims'], { pod }: PodVolumes, step: Flush): Flush {
    return () =>
      step().catch((error: unknown) => {
        this.#work.signal.throwIfAborted();
        const reason = `what pod ${nameOf(pod)} has written for this backup could not be flushed to disk, so the snapshot may lack it: ${errorMessage(error)}. Give the pod a container that mounts the PVC and has \`sync\`, or use --without-snapshots`;
        for (const claim of claims) this.failures.set(claim, reason);
      });
  }
}
