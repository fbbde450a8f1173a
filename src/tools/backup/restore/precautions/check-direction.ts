// Says whose data a restore replaces with whose, and objects if that may be a slip. It prints no
// command, because the user who has mixed up two names would paste that too.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted } from '../../../../core/base/pure/command.ts';
import { asDoubt, asLoss, asNote, type Concern } from '../../../../core/base/pure/concern.ts';
import { restoreArguments } from '../../plan/restore-record.ts';
import type { RestoreDecision, Side } from '../plan/decide-restore.ts';
import {
  DIRECTION_HINT,
  restoreRecordFor,
  type DecidedRestore,
} from '../request/restore-command.ts';
import type { CheckedRestore } from './precaution.ts';

function titleOf({ subject }: Side): string {
  const { kind = '', namespace = '', name = '' } = subject ?? {};
  return kind === 'Namespace' ? `namespace ${name}` : `${kind} ${namespace}/${name}`;
}

const sourceTitleOf = ({ from, origin }: RestoreDecision) =>
  titleOf(from) + (origin === 'other' ? ' of another cluster' : '');

export function direction({ decision, backup }: DecidedRestore): Concern[] {
  const { purpose, extent, isPromotion, to } = decision;
  if (extent.of === 'missing' || (purpose === 'recover' && !isPromotion)) return [];
  const message = `this restore replaces the data of ${titleOf(to)} with that of ${sourceTitleOf(decision)}, from backup ${backup.name}`;
  return [asNote('direction', message, { object: titleOf(to) })];
}

/** Throws OrdinalError `ORD_RESTORE_IN_PLACE` for a target that no consent makes right. */
export function objections({ decision, options }: CheckedRestore): Concern[] {
  const source = sourceTitleOf(decision);
  const target = titleOf(decision.to);
  const advice = `check the context and the names: ${DIRECTION_HINT}`;
  const details = { object: target, remedy: advice };
  switch (decision.objection) {
    case 'target-is-source': {
      const message = `${decision.to.namespace} is the namespace of the original, and the backup is not known to be of another cluster, so there is no copy to refresh`;
      throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action: advice });
    }
    case 'target-is-neighbour': {
      const message = `${target} is in the namespace of the original, and is not recorded as a copy, so nothing was changed`;
      const action = 'name a copy that a restore has created, or a set in another namespace';
      throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
    }
    case 'target-is-original':
      return [
        asLoss(
          decision.objection,
          `${source} is a copy, and would overwrite its original, ${target}`,
          details,
        ),
      ];
    case 'target-has-own-backups': {
      const reason = `${target} may be production: it is not recorded as a copy, and the location has this cluster's own backups of it`;
      return [asLoss(decision.objection, reason, details)];
    }
    case 'target-is-unrecorded':
      return options.allowDataLoss
        ? []
        : [asDoubt(decision.objection, `${target} is not recorded as a copy`, details)];
    case undefined:
      return [];
  }
}

/** A rebuilt production and a staging cluster look alike, so only the user can tell them apart. */
export function recoveryInOtherCluster(restore: DecidedRestore): Concern[] {
  const {
    purpose,
    extent,
    origin,
    isPromotion,
    to: { namespace },
  } = restore.decision;
  if (purpose !== 'recover' || extent.of !== 'all-data' || origin !== 'other') return [];
  if (isPromotion || namespace === undefined) return [];
  const record = { ...restoreRecordFor(restore), original: namespace };
  const refresh = commandOf('ordinal', ...restoreArguments(record, namespace));
  const message = `the backup is of another cluster, and this restore recovers the original; to refresh a copy such as staging instead, run ${quoted(refresh)}`;
  return [asNote('other-cluster', message)];
}
