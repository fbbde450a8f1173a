// Explains the waits of a set as a whole, as opposed to those of its members.
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isObserved } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetCondition } from '../../../../core/api/ordinal/any-set.ts';
import { SYNC_FAILED, UNKNOWN_FIELDS } from '../../../../core/api/ordinal/condition-names.ts';
import { unknownOverrideFields } from '../../../../core/api/ordinal/overrides.ts';
import type { Plan, Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import {
  ABANDONED_ANNOTATION,
  abandonedMessage,
  abandonedMigrationOf,
} from '../../../../statefulset/controller/plan/volumes/abandoned-migration.ts';
import { kubectl, removeFinalizersCommand } from '../command.ts';
import { truncatedListText, makeReason, type Reason } from '../reason.ts';
import { explainSilentController } from './controller-silence.ts';
import { updatePaceText } from './restarts.ts';

export function explainSetWaits(snapshot: Snapshot, { refusal, stages }: Plan): Reason[] {
  const { set } = snapshot;
  const { deletionTimestamp, finalizers = [] } = set.metadata;
  const [finalizer = ''] = finalizers;
  if (deletionTimestamp !== undefined) {
    // Kubernetes' own finalizers only wait for the pods.
    const isOurs = ['foregroundDeletion', 'orphan'].includes(finalizer);
    return [
      makeReason('SetTerminating', {
        message: `the set is being deleted${finalizer && `; the finalizer ${finalizer} blocks the deletion`}`,
        since: deletionTimestamp,
        opens: isOurs
          ? 'wait for the garbage collector to finish with its pods'
          : `wait for the controller that added ${finalizer}. Remove the ` +
            'finalizer only if that controller is permanently gone; the pods are then deleted too:',
        byItself: isOurs,
        commands: isOurs ? [] : [removeFinalizersCommand(set)],
      }),
    ];
  }
  if (refusal !== undefined) {
    return [
      makeReason('RecreateGateOff', {
        message: refusal,
        opens: 'choose another update strategy, or enable the feature gate',
      }),
    ];
  }
  const failedSync = findCondition(set.status?.conditions, SYNC_FAILED);
  // If the sync fails because a pod is rejected, that is explained with the member instead.
  const isOfMember = stages.some(({ step }) => step === 'replicas') && isObserved(set);
  if (failedSync && !isOfMember) return [explainFailedSync(set, failedSync)];
  const silence = isObserved(set) ? undefined : explainSilentController(snapshot);
  if (silence) return [silence];
  const progress = findCondition(set.status?.conditions, 'Progressing');
  const undone = progress?.reason === 'UpdateUndone' ? [explainUndone(set, progress)] : [];
  return [...undone, ...explainAbandonedMigration(snapshot), ...explainUnknownFields(set)];
}

/** OS-422. */
function explainAbandonedMigration(snapshot: Snapshot): Reason[] {
  const abandoned = abandonedMigrationOf(snapshot);
  if (!abandoned) return [];
  return [
    makeReason('MigrationAbandoned', {
      message: `${abandonedMessage(abandoned)}; the members run on their old volumes`,
      opens:
        'one node must be able to mount the old volume and one of the new class. The set tries again when you change the class, volumeMigration or the placement of its pods, or else when you remove the mark. The member then is down until its copy has finished:',
      commands: [kubectl('annotate', abandoned.claim, `${ABANDONED_ANNOTATION}-`)],
    }),
  ];
}

/** Reports unknown fields in `overrides`, which may have no effect (OS-206). */
function explainUnknownFields(set: AnySet): Reason[] {
  const unknown = unknownOverrideFields(set);
  if (unknown.length === 0) return [];
  return [
    makeReason(UNKNOWN_FIELDS, {
      message: `an override may have no effect: ${truncatedListText(unknown)}`,
      opens: `correct it, unless your version of Kubernetes has that field; its members then restart ${updatePaceText(set)}:`,
      commands: [kubectl('edit', set)],
    }),
  ];
}

/** Reports that the controller keeps failing to reconcile the set (OS-105). */
function explainFailedSync(set: AnySet, { message, lastTransitionTime }: AnySetCondition): Reason {
  return makeReason(SYNC_FAILED, {
    message: `the controller keeps failing to reconcile the set: ${message}`,
    since: lastTransitionTime,
    opens: 'fix the cause; the controller retries automatically. The events have more details:',
    commands: [kubectl('describe', set)],
  });
}

/**
 * OS-305: explains a set whose update was rolled back automatically. The set then stays idle,
 * although its members differ from its template.
 */
function explainUndone(set: AnySet, { lastTransitionTime, message = '' }: AnySetCondition): Reason {
  const cause = /hooks\.verify.*/s.exec(message)?.[0];
  const what = cause ? `was rolled back (${cause})` : 'made no progress and was rolled back';
  return makeReason('UpdateUndone', {
    message: `its last update ${what}; that template will not be tried again`,
    since: lastTransitionTime,
    opens: `fix the template, and the set updates the pods ${updatePaceText(set)}:`,
    commands: [kubectl('edit', set)],
  });
}
