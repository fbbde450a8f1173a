// Finds mount paths in a container's command, arguments and variables, for pods that run as plain
// processes and have no mounts.

/** A container that mentions this variable handles its paths itself. */
export const ROOT_VARIABLE = 'ORDINAL_ROOT';

/** Matches the delimiter before the start of a path in a command, script or list. */
const BEFORE = String.raw`(?<=^|[\s"'\`=:,;(<>|&{[])`;
const AFTER = String.raw`(?=$|[/\s"'\`:,;)<>|&}\]])`;

const escapePattern = (text: string) => text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);

/** A global pattern. Undefined if there is no path other than `/`. */
export function mountPathPattern(mountPaths: readonly string[]): RegExp | undefined {
  const paths = mountPaths.map((path) => path.replace(/\/+$/, '')).filter((path) => path !== '');
  if (paths.length === 0) return undefined;
  return new RegExp(`${BEFORE}(?:${paths.map(escapePattern).join('|')})${AFTER}`, 'g');
}
