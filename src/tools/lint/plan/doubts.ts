// Handles a previous chart that was rendered with values that it does not read.
import type { Change } from './change.ts';
import type { Problem } from './finding.ts';

/** The installed release probably differs from the render that stands for it. */
export const doubtsPrevious = ({ renders }: Change) =>
  (renders.unreadValues?.byPrevious.length ?? 0) > 0;

/** Removes the commands, which must not rely on a doubtful render. */
export function withoutCommands(problem: Problem): Problem {
  const { solved: _solved, steps, ...rest } = problem;
  if (!steps.some(({ commands }) => commands)) return problem;
  const how = 'Give the installed values with --previous-values to get the commands for this.';
  return { ...rest, steps: [...steps.filter(({ commands }) => !commands), { how }] };
}
