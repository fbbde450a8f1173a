// A Terminating PVC has its data until its last pod stops, but no helper pod can mount it any more.
// A restore therefore retains its volume before it stops a pod.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import {
  keyOf,
  nameOf,
  namespaceOf,
  isTerminating,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import {
  StatusError,
  ignoring,
  isNotFoundOrForbidden,
  isConflict,
} from '../../../../core/api/meta/status-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { keepVolume } from '../../../../core/volume-guard/guard.ts';
import { viewNamespace } from '../../objects/namespace-view.ts';
import { activePodsUsing } from '../live/claim-facts.ts';
import type { RestoredVolume } from './restored-members.ts';

export class TerminatingClaimVolumes {
  readonly #client: Client;
  readonly #volumes: readonly RestoredVolume[];
  readonly #work: OperationContext;
  /** The UIDs of the PVCs whose volumes are retained. */
  readonly #kept = new Set<string>();

  constructor(client: Client, volumes: readonly RestoredVolume[], work: OperationContext) {
    this.#client = client;
    this.#volumes = volumes;
    this.#work = work;
  }

  /**
   * Retains the volumes of Terminating or lost PVCs, among all PVCs of the pods that the restore
   * stops. Throws OrdinalError `ORD_RESTORE_IN_PLACE`.
   */
  async keep(): Promise<void> {
    if (this.#volumes.length === 0) return;
    const view = await viewNamespace(this.#client, namespaceOf(this.#volumes[0]!.stored));
    const restored = this.#volumes.map(({ stored }) => nameOf(stored));
    const names = [...restored, ...activePodsUsing(restored, view.pods).flatMap(claimNames)];
    for (const claim of view.claims.filter((pvc) => names.includes(nameOf(pvc)))) {
      const planned = this.#volumes.find(({ live }) => live && uidOf(live) === uidOf(claim));
      if (this.#kept.has(uidOf(claim)) || planned?.loss === 'empty') continue;
      // A lost or vanishing volume is retained if possible, because its node may come back with the
      // disk. A refusal is tolerated, because stopping a pod does not endanger such a volume.
      if (planned?.state === 'lost' || planned?.state === 'vanishing')
        await this.#retain(claim).catch(
          ignoring((error) => isNotFoundOrForbidden(error) || isConflict(error)),
        );
      else if (isTerminating(claim))
        await this.#retain(claim).catch((cause: unknown) => refuse(claim, cause));
    }
  }

  async #retain(claim: PersistentVolumeClaim): Promise<void> {
    if (!(await keepVolume(this.#client, claim))) return;
    this.#kept.add(uidOf(claim));
    const volume = claim.spec?.volumeName;
    this.#work.warn(
      `PVC ${keyOf(claim)} ${isTerminating(claim) ? 'is being deleted' : 'has lost its node'}, so its data cannot be stored as a backup. It stays in PersistentVolume ${volume}, which now has the reclaim policy Retain; ` +
        `${isTerminating(claim) ? 'to read it after the restore' : 'only if that node returns with its disk'}, run ${quotedCommand('ordinal', 'reassign', `pv/${volume}`, '--to', `${nameOf(claim)}-previous`, '-n', namespaceOf(claim))}`,
    );
  }
}

function refuse(claim: PersistentVolumeClaim, cause: unknown): never {
  if (!(cause instanceof StatusError)) throw cause;
  const message = `PVC ${keyOf(claim)} is being deleted, and may lose its data when its pod stops; its volume cannot be retained: ${cause.message}`;
  const action = `copy what you need out of the pod, or have the reclaim policy of PersistentVolume ${claim.spec?.volumeName} set to Retain; then add --discard-previous`;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action, cause });
}
