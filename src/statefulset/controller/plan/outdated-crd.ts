// The condition of a set whose CRD lacks fields of this controller (definition-check.ts).
import { findCondition } from '../../../core/api/meta/conditions.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

/** The type and reason of the condition, and the reason of the event. */
export const OUTDATED = 'OutdatedCRD';

export const hasOutdatedCrd = ({ status }: AnySet) =>
  findCondition(status?.conditions, OUTDATED) !== undefined;
