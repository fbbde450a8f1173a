// Numbers that may be given as a percentage of the whole.

/** Resolves an integer or a percentage of `total`. */
export function resolveIntOrPercent(
  value: number | string | undefined,
  total: number,
  round: 'up' | 'down',
): number {
  if (typeof value !== 'string') return value ?? 0;
  const exact = (Number(value.replace(/%$/, '')) * total) / 100;
  return round === 'up' ? Math.ceil(exact) : Math.floor(exact);
}

/** Returns how many of `members` must be ready, given an OrdinalSet's `minAvailable`. */
export function quorumSize(asked: number | string | undefined, members: number): number {
  if (asked !== 'Majority') return resolveIntOrPercent(asked, members, 'up');
  // With two members, a majority is both of them, which would block every update. So at least one
  // member may always be down.
  return Math.max(0, Math.min(Math.floor(members / 2) + 1, members - 1));
}
