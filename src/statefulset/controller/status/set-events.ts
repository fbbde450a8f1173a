// The events of section 11 of the rules, in one place.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { isAlreadyExists } from '../../../core/api/meta/status-error.ts';
import type { AnySet, AnySetCondition } from '../../../core/api/ordinal/any-set.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { CLAIM_EDIT_REFUSED } from '../plan/volumes/claim-writes.ts';

export interface SetEvents {
  pod(verb: 'Create' | 'Update' | 'Delete', podName: string, error?: unknown): void;
  claim(podName: string, claim: PersistentVolumeClaim, error?: unknown): void;
  conflictingController(claimName: string): void;
  growthFailed(claimName: string, error: unknown): void;
  /** OS-418: the API server refused to give a PVC an edit of its template. */
  claimEditRefused(claimName: string, error: unknown): void;
  /** OS-412: an unbound PVC was deleted so that it is recreated from the corrected template. */
  claimReplaced(claimName: string): void;
  /** OS-403: the members lose the volume of a claim template. */
  volumeRemoved(template: string): void;
  /** OS-317: an in-place resize was refused, so the pod is replaced as in any update. */
  resizeRefused(podName: string, error: unknown): void;
  budgetFailed(name: string, error: unknown): void;
  /** OS-404: reports completion or an error. */
  migration(claimName: string, error?: unknown): void;
  /**
   * OS-404: the copied files have a different owner, because the helper pod was not allowed to run
   * as root.
   */
  ownersChanged(claimName: string, files: string): void;
  /** OS-413: a PVC was deleted so that its member gets an empty volume. */
  memberReplaced(claimName: string): void;
  /** SS-660: only the start of a Recreate is reported. The deletions have their own events. */
  recreateStarted(): void;
  /** OS-101, OS-304, OS-305: records an event for the status condition of a set that is stuck. */
  failed(condition: AnySetCondition): void;
}

const typeOf = (reason: string) =>
  reason.startsWith('Successful') || reason === 'RecreateStarted' ? 'Normal' : 'Warning';

export function createSetEvents(recorder: EventRecorder, set: AnySet): SetEvents {
  const owner = `${set.kind} ${nameOf(set)}`;
  const record = (reason: string, message: string) =>
    recorder.event(set, typeOf(reason), { reason, message });
  return {
    pod(verb, podName, error) {
      const what = `${verb} Pod ${podName} in ${owner}`;
      if (error === undefined) record(`Successful${verb}`, `${what} successful`);
      else record(`Failed${verb}`, `${what} failed error: ${errorMessage(error)}`);
    },
    claim(podName, claim, error) {
      const name = nameOf(claim);
      const place = `in ${owner}`;
      if (error === undefined) {
        record('SuccessfulCreate', `Create Claim ${name} Pod ${podName} ${place} success`);
      } else if (!isAlreadyExists(error)) {
        const what = `Create Claim ${name} for Pod ${podName} ${place}`;
        record('FailedCreate', `${what} failed error: ${errorMessage(error)}`);
      }
    },
    conflictingController(claimName) {
      record(
        'ConflictingController',
        `PersistentVolumeClaim ${claimName} has a conflicting OwnerReference that acts as a ` +
          'managing controller, the retention policy is ignored for this claim',
      );
    },
    failed: ({ reason = '', message = '' }) => record(reason, message),
    ...volumeEvents(record),
    resizeRefused: (podName, error) =>
      record(
        'FailedResize',
        `Pod ${podName} is being replaced, because it cannot be ` +
          `resized in place: ${errorMessage(error)}`,
      ),
    budgetFailed: (name, error) =>
      record('FailedBudget', `The set has no PodDisruptionBudget ${name}: ${errorMessage(error)}`),
    migration(claimName, error) {
      const what = `PVC ${claimName}`;
      if (error === undefined)
        record('SuccessfulMigration', `${what} was migrated to its new storage class`);
      else
        record(
          'FailedMigration',
          `${what} cannot be migrated to its new storage class: ${errorMessage(error)}`,
        );
    },
    ownersChanged: (claimName, files) =>
      record(
        'OwnersChanged',
        `PVC ${claimName} was copied without the permission to change owners, so these files have another owner than before: ${files}`,
      ),
    recreateStarted: () => record('RecreateStarted', 'Deleting all pods for Recreate update'),
  };
}

function volumeEvents(record: (reason: string, message: string) => void) {
  return {
    growthFailed: (claimName, error) =>
      record('FailedResize', `PVC ${claimName} cannot be expanded: ${errorMessage(error)}`),
    claimEditRefused: (claimName, error) =>
      record(
        CLAIM_EDIT_REFUSED,
        `PVC ${claimName} cannot get the edit of its claim template: ${errorMessage(error)}`,
      ),
    claimReplaced: (claimName) =>
      record(
        'SuccessfulDelete',
        `PVC ${claimName} was never bound and is created again from the changed template`,
      ),
    volumeRemoved: (template) =>
      record(
        'VolumeRemoved',
        `The members no longer get a volume of claim template ${template}. Its PVCs are kept`,
      ),
    memberReplaced: (claimName) =>
      record('MemberReplaced', `PVC ${claimName} was deleted; its member gets an empty volume`),
  } satisfies Partial<SetEvents>;
}
