// Writes the data of a backup into the existing PVCs of one member, step by step, so that all
// members of a set can finish each step before the next one begins.
import type { OwnerReference } from '../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { STAGING } from '../../../../core/volume-copy/archive-scripts.ts';
import {
  createHelper,
  mountAll,
  mountPathOf,
  withHelper,
} from '../../../../core/volume-copy/helper-job.ts';
import type { Helper, HelperRequest } from '../../../../core/volume-copy/helper-job.ts';
import { isForOnePod } from '../../../../core/volume-copy/plan/helper-pod.ts';
import {
  checkReplacement,
  replace,
  stage,
  unstage,
} from '../../../../core/volume-copy/replace-volume.ts';
import type { CheckedReplacement } from '../../../../core/volume-copy/replace-volume.ts';
import { checkTools } from '../../../../core/volume-copy/volume-archive.ts';
import type { Work } from '../../../../core/volume-copy/work.ts';
import { ownerOfArchive } from '../claims/archive-owner.ts';
import { mountsOf } from '../../objects/claim-users.ts';
import type { PartWriterOptions } from '../../create/part-writer.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import type { RestoredMember, RestoredVolume } from './restored-members.ts';
import { writeVolumes } from '../../create/write-volumes.ts';

/** A helper for the member that mounts nothing. */
export function helperFor({ member, volumes }: RestoredMember, backup: ReadBackup): HelperRequest {
  const fsGroup = member.template.spec?.securityContext?.fsGroup;
  const files = volumes[0]?.files;
  return {
    namespace: namespaceOf(volumes[0]?.stored ?? {}),
    member,
    placement: 'beside-member',
    volumes: [],
    findUser: async () =>
      files && (await ownerOfArchive(backup.data(files), { ...files, fsGroup })),
  };
}

interface RefillOptions {
  readonly cluster: OpenCluster;
  readonly backup: ReadBackup;
  readonly target: RestoredMember;
  /** The name and the owner of the helper's Job. */
  readonly job?: { readonly name: string; readonly owner: OwnerReference };
}

export class Refill {
  readonly #options: RefillOptions;
  readonly #work: Work;
  readonly #volumes: readonly RestoredVolume[];
  readonly #checked: CheckedReplacement[] = [];
  readonly #staged = new Set<CheckedReplacement>();
  #helper: Helper | undefined;

  constructor(options: RefillOptions, work: Work) {
    [this.#options, this.#work] = [options, work];
    this.#volumes = options.target.volumes.filter(({ loss }) => !loss);
  }

  get claims() {
    return this.#volumes.flatMap(({ live }) => live ?? []);
  }

  /** Checks all that can be checked while the member runs. */
  async prepare(): Promise<void> {
    const { cluster, backup, target, job } = this.#options;
    const request = { ...helperFor(target, backup), ...(job && { owner: job.owner }) };
    // Such a volume can be mounted only after the member has stopped.
    const isExclusive = this.claims.some(isForOnePod);
    for (const { files } of target.volumes.filter(({ loss }) => isExclusive || loss)) {
      for await (const _part of backup.data(files)) this.#work.signal.throwIfAborted();
    }
    if (this.#volumes.length === 0) return;
    if (isExclusive) {
      await withHelper(cluster, { request, work: this.#work }, (trial) =>
        checkTools(trial, this.#kinds),
      );
    }
    const volumes = mountAll(mountsOf(this.claims), { readOnly: false });
    this.#helper = await createHelper(cluster, { ...request, ...job, volumes }, this.#work);
    if (!isExclusive) await this.check();
  }

  /** Makes sure that the archives can be read and fit into the volumes. */
  async check(): Promise<void> {
    const helper = this.#helper;
    if (!helper || this.#checked.length > 0) return;
    await helper.start();
    const tools = await checkTools(helper, this.#kinds);
    for (const [index, { files }] of this.#volumes.entries()) {
      const open = () => this.#options.backup.data(files);
      const mounted = { ...files, path: mountPathOf(index), tools, open };
      this.#checked.push(await checkReplacement(helper, mounted, this.#work));
    }
  }

  /** Writes the present contents of the volumes into another backup. */
  async save(output: PartWriterOptions): Promise<void> {
    if (this.#helper) await writeVolumes(this.#helper, { claims: this.claims, output }, this.#work);
  }

  /** Unpacks the new data beside the old, where there is room for both. */
  async stage(): Promise<void> {
    for (const volume of this.#checked) {
      if (await stage(this.#helper!, volume, this.#work)) this.#staged.add(volume);
    }
  }

  async unstage(): Promise<void> {
    for (const volume of this.#checked) {
      await unstage(this.#helper!.uninterruptible, volume).catch(() => {
        this.#work.warn(`the directory ${STAGING} in PVC ${volume.claim} is left over; delete it`);
      });
    }
  }

  /** Deletes the old data. It cannot be interrupted. */
  async replace(): Promise<void> {
    for (const volume of this.#checked) {
      const isStaged = this.#staged.has(volume);
      if (!isStaged && volume.kind === 'tar') {
        this.#work.warn(
          `PVC ${volume.claim} has no room for two copies, so its old data is deleted first`,
        );
      }
      await replace(this.#helper!.uninterruptible, { ...volume, isStaged }, this.#work);
    }
  }

  async close(): Promise<void> {
    await this.#helper?.remove();
  }

  get #kinds() {
    return this.#volumes.map(({ files }) => files.kind);
  }
}
