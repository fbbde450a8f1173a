export function planRuns(
  args: readonly string[],
  where: { readonly root: string; readonly cwd: string },
): { targets: string[]; tests: string[] }[];
