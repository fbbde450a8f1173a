// Numbers that may be given as a percentage of the whole.

/** A number as it is; of a percentage that part of `total`, rounded as `round` says. */
export function shareOf(
  value: number | string | undefined,
  total: number,
  round: 'up' | 'down',
): number {
  if (typeof value !== 'string') return value ?? 0;
  const exact = (Number(value.replace(/%$/, '')) * total) / 100;
  return round === 'up' ? Math.ceil(exact) : Math.floor(exact);
}

/** How many of `members` must be ready by the `minAvailable` of an OrdinalSet. */
export function quorumSize(asked: number | string | undefined, members: number): number {
  if (asked !== 'Majority') return shareOf(asked, members, 'up');
  // Two have no majority without each other: then one at a time, while the other is ready.
  return Math.max(0, Math.min(Math.floor(members / 2) + 1, members - 1));
}
