// Lists are made piece by piece, and most pieces are empty.

/** Appends `more` to the list. Unlike `push(...more)` it takes any number. */
export function addAll<T>(list: T[], more: readonly T[]): void {
  for (let i = 0; i < more.length; i++) list.push(more[i]!);
}
