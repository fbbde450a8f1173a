// Compares the files of an application in two revisions, line by line.
import type { SourceLocation, SourceFile } from './rendered-application.ts';

export interface ChangedLine extends SourceLocation {
  readonly text: string;
  /**
   * The line exists only in the base. `line` is then where it was removed, if the file still
   * exists.
   */
  readonly isRemoved: boolean;
}

export const linesOf = (text: string) => text.split(/\r?\n/);

export function changedLines(
  previous: readonly SourceFile[],
  current: readonly SourceFile[],
): ChangedLine[] {
  const [olds, news] = [previous, current].map(
    (files) => new Map(files.map(({ path, text }) => [path, text])),
  );
  return [...new Set([...current, ...previous].map(({ path }) => path))].flatMap((file) => {
    const old = olds?.get(file);
    const next = news?.get(file);
    if (old === next) return [];
    const lines =
      old === undefined || next === undefined
        ? linesOf(old ?? next ?? '').map((text, index) => ({
            text,
            line: index + 1,
            isRemoved: next === undefined,
          }))
        : difference(linesOf(old), linesOf(next));
    return lines.filter(({ text }) => !/^\s*(#|$)/.test(text)).map((line) => ({ file, ...line }));
  });
}

/**
 * How many lines ahead the diff looks for a match, which keeps it linear. A line that recurs
 * further away counts as changed.
 */
const SEARCH_MAX = 200;

/** A simple line diff, which resumes at the nearest pair of equal lines after each difference. */
function difference(old: readonly string[], next: readonly string[]): Omit<ChangedLine, 'file'>[] {
  const result: Omit<ChangedLine, 'file'>[] = [];
  let from = 0;
  let to = 0;
  while (from < old.length || to < next.length) {
    const [removed, added] = gapAt(
      old.slice(from, from + SEARCH_MAX),
      next.slice(to, to + SEARCH_MAX),
    );
    for (const [index, text] of next.slice(to, to + added).entries()) {
      result.push({ text, line: to + index + 1, isRemoved: false });
    }
    const line = Math.max(Math.min(to + 1, next.length - 1), 1);
    for (const text of old.slice(from, from + removed))
      result.push({ text, line, isRemoved: true });
    const isEqual = Number(removed + added === 0);
    from = from + removed + isEqual;
    to = to + added + isEqual;
  }
  return result;
}

/** How many lines each side has before the next one that they share. */
function gapAt(old: readonly string[], next: readonly string[]): [number, number] {
  for (let distance = 0; distance < old.length + next.length - 1; distance++) {
    for (let removed = 0; removed <= Math.min(distance, old.length - 1); removed++) {
      if (old[removed] === next[distance - removed]) return [removed, distance - removed];
    }
  }
  return [old.length, next.length];
}
