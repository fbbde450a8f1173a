// Finding and setting entries of `status.conditions`, for every kind that has them.

export interface ConditionLike {
  type: string;
  status: string;
  lastTransitionTime?: string | undefined;
}

/** The condition of the type, if present. */
export function findCondition<C extends ConditionLike>(
  conditions: readonly C[] | undefined,
  type: string,
): C | undefined {
  return conditions?.find((condition) => condition.type === type);
}

/** True when the condition of the type is present with status `True`. */
export function isConditionTrue(
  conditions: readonly ConditionLike[] | undefined,
  type: string,
): boolean {
  return findCondition(conditions, type)?.status === 'True';
}

/**
 * Returns the list with `condition` replacing the entry of the same type, or appended if there is
 * none. If the status is unchanged, the old lastTransitionTime is kept. Otherwise the condition's
 * own time is used, or else `now`, which is an RFC 3339 time or a Date. The input is never
 * modified, and is returned itself if nothing changes.
 */
export function setCondition<C extends ConditionLike>(
  conditions: readonly C[] | undefined,
  condition: Omit<C, 'lastTransitionTime'> & Pick<ConditionLike, 'lastTransitionTime'>,
  now: string | Date,
): readonly C[] {
  const time = typeof now === 'string' ? now : `${now.toISOString().slice(0, -5)}Z`;
  const list = conditions ?? [];
  const index = list.findIndex((item) => item.type === condition.type);
  const old = list[index];
  const unchanged = old !== undefined && old.status === condition.status;
  const lastTransitionTime = unchanged
    ? (old.lastTransitionTime ?? time)
    : (condition.lastTransitionTime ?? time);
  const next = { ...condition, lastTransitionTime } as unknown as C;
  if (old === undefined) return [...list, next];
  return sameMembers(old, next) ? list : list.with(index, next);
}

/** The list without the condition of the type. */
export function removeCondition<C extends ConditionLike>(
  conditions: readonly C[] | undefined,
  type: string,
): readonly C[] {
  return (conditions ?? []).filter((condition) => condition.type !== type);
}

function sameMembers(left: object, right: object): boolean {
  const keys = new Set([...Object.keys(left), ...Object.keys(right)]);
  return [...keys].every((key) => Reflect.get(left, key) === Reflect.get(right, key));
}
