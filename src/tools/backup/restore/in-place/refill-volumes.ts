// Writes the data of a backup into the existing PVCs of one member, step by step, so that all
// members of a set can finish each step before the next one begins.
import type { OwnerReference } from '../../../../core/api/generated/types.ts';
import { isTerminating, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  createHelper,
  mountAll,
  mountPathOf,
  withHelper,
  type Helper,
  type HelperRequest,
  type Shell,
} from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import type { LossReason } from '../../../../core/volume-guard/plan/reason.ts';
import type { BackupOutput } from '../../create/writing/part-writer.ts';
import type { PlannedReplacement } from '../../format/volume-data.ts';
import { mountRequestsOf } from '../../objects/claim-users.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { refuseForeignEntries } from './foreign-entries.ts';
import type { RestoredMember, RestoredVolume } from './restored-members.ts';

/** A helper for the member that mounts nothing. */
export function helperFor(
  { set, member, volumes }: RestoredMember,
  backup: ReadBackup,
): HelperRequest {
  const fsGroup = member.template.spec?.securityContext?.fsGroup;
  const files = volumes[0]?.files;
  return {
    ...backup.reader.helper,
    // A member that only has to be released has no volumes to write.
    namespace: namespaceOf(volumes[0]?.stored ?? set ?? {}),
    member,
    placement: 'beside-member',
    volumes: [],
    findUser: async () => files && (await backup.reader.ownerOf(files, fsGroup)),
  };
}

interface RefillOptions {
  readonly cluster: OpenCluster;
  readonly backup: ReadBackup;
  /** The PVCs belong to a copy. */
  readonly isCopy?: boolean;
  readonly target: RestoredMember;
  readonly isClaimNamed?: boolean | undefined;
  /** The name and the owner of the helper's Job. */
  readonly job?: { readonly name: string; readonly owner: OwnerReference };
}

export class VolumeRefill {
  readonly #options: RefillOptions;
  readonly #work: OperationContext;
  readonly #volumes: readonly RestoredVolume[];
  /** By the name of the PVC. */
  readonly #checked = new Map<string, PlannedReplacement>();
  #helper: Helper | undefined;

  constructor(options: RefillOptions, work: OperationContext) {
    this.#options = options;
    this.#work = work;
    this.#volumes = options.target.volumes.filter(({ loss }) => !loss);
  }

  get claims() {
    return this.#volumes.flatMap(({ live }) => live ?? []);
  }

  /** The PVCs whose present data is stored. */
  get mounted() {
    const { surplus = [] } = this.#options.target;
    return [
      ...this.claims,
      ...surplus.filter((claim) => claim.spec?.volumeName && !isTerminating(claim)),
    ];
  }

  /** Checks all that can be checked while the member runs. */
  async prepare(): Promise<void> {
    if (await trySecondMount(this.mounted, () => this.#prepare({ isExclusive: false }))) return;
    await this.close();
    await this.#prepare({ isExclusive: true });
  }

  /** An exclusive volume can be mounted only after the member has stopped. */
  async #prepare({ isExclusive }: { isExclusive: boolean }): Promise<void> {
    const { cluster, backup, target, job } = this.#options;
    const request = { ...helperFor(target, backup), ...(job && { owner: job.owner }) };
    const unmounted = target.volumes.filter(({ loss }) => isExclusive || loss);
    const { reader } = backup;
    const inHelper = reader.isFetchedByHelper ? unmounted : [];
    for (const { files } of reader.isFetchedByHelper ? [] : unmounted)
      await reader.check(files, this.#work);
    if (isExclusive || inHelper.length > 0) {
      // The helper is not pinned to the member's node, because that node may be gone if a volume is
      // lost.
      const trial = { ...request, placement: 'near-member' } as const;
      await withHelper(cluster, { request: trial, work: this.#work }, async (shell) => {
        const opened = await this.#open(shell);
        for (const { files } of inHelper) await opened.check(files);
      });
    }
    if (this.mounted.length === 0) return;
    const volumes = mountAll(mountRequestsOf(this.mounted), { readOnly: false });
    this.#helper = await createHelper(cluster, { ...request, ...job, volumes }, this.#work);
    if (!isExclusive) await this.check();
  }

  /** Makes sure that the archives can be read, fit, and replace only the application's files. */
  async check(): Promise<void> {
    const helper = this.#helper;
    if (!helper || this.#checked.size > 0) return;
    await helper.start();
    if (this.#volumes.length === 0) return;
    const target = await this.#open(helper);
    const { workloads, unfinished } = this.#options.target;
    // An unfinished restore has passed this check, and may have written other entries itself.
    const mayBeShared = !this.#options.isClaimNamed && !unfinished;
    for (const [index, { files: volume, stored }] of this.#volumes.entries()) {
      // In a refresh, the original has a PVC of the same name, which the user must not expand.
      const where = this.#options.isCopy ? ` in namespace ${volume.namespace}` : '';
      const claim = volume.claim + where;
      const path = mountPathOf(index);
      if (mayBeShared) await refuseForeignEntries(helper, { claim: stored, path, workloads });
      this.#checked.set(volume.claim, await target.planReplacement({ volume, claim, path }));
    }
  }

  /** Writes the present contents of the volumes into another backup. */
  async save({ volumes }: BackupOutput): Promise<void> {
    const mounted = { claims: this.mounted, isStopped: true, ignoresExclusions: true };
    if (this.#helper) await volumes.write(this.#helper, mounted, this.#work);
  }

  /** Unpacks the new data beside the old, where the format does that and there is room for both. */
  async stage(): Promise<void> {
    for (const replacement of this.#checked.values()) await replacement.stage();
  }

  async unstage(): Promise<void> {
    for (const replacement of this.#checked.values())
      await replacement.unstage(this.#helper!.uninterruptible);
  }

  /** Deletes the old data. It cannot be interrupted. */
  async replace(reason: LossReason): Promise<void> {
    for (const replacement of this.#checked.values())
      await replacement.replace(this.#helper!.uninterruptible, reason);
  }

  async close(): Promise<void> {
    await this.#helper?.remove();
  }

  #open(shell: Shell) {
    const { cluster, backup, target } = this.#options;
    const namespace = namespaceOf(target.volumes[0]?.stored ?? target.set ?? {});
    const volumes = target.volumes.map(({ files }) => files);
    return backup.reader.open({ client: cluster.client, namespace, shell, volumes }, this.#work);
  }
}
