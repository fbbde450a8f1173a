// Computes the whiteouts of a complete layer. Opaque directories become one whiteout for each
// hidden entry, so that readers of layers need only one mechanism.
import { DirectoryNode, WHITEOUT } from './layer-tree.ts';

export interface HiddenEntry {
  readonly path: string;
  /** Set for a parent directory that must be created to hold whiteouts. */
  readonly directory?: DirectoryNode;
}

/**
 * Adds a whiteout to the layer's own tree for each lower entry that its opaque directories hide.
 * Returns the whiteouts and their parent directories, in the order to write them. A whiteout that
 * hides nothing is omitted, because an overlay would show it as a file.
 */
export function addWhiteoutsForOpaqueDirectories(
  own: DirectoryNode,
  lower: DirectoryNode | undefined,
): HiddenEntry[] {
  const found: HiddenEntry[] = [];
  if (lower) collect({ own, lower, path: '', hides: false }, found);
  return found;
}

interface Pair {
  readonly own: DirectoryNode;
  readonly lower: DirectoryNode;
  /** The directory's path with a trailing slash, or empty for the root. */
  readonly path: string;
  /** True if an ancestor directory is opaque. */
  readonly hides: boolean;
}

function collect({ own, lower, path, hides }: Pair, found: HiddenEntry[]): void {
  const hidesAll = hides || own.hidesLower;
  if (hidesAll) hideAll(own, lower);
  for (const [name, node] of own.entries) {
    const below = lower.entries.get(name);
    const at = `${path}${name}`;
    if (node === WHITEOUT) found.push({ path: at });
    else if (node instanceof DirectoryNode && below instanceof DirectoryNode) {
      if (node.isImplied) found.push({ path: at, directory: node });
      collect({ own: node, lower: below, path: `${at}/`, hides: hidesAll }, found);
    }
  }
}

function hideAll(own: DirectoryNode, lower: DirectoryNode): void {
  for (const name of lower.entries.keys()) {
    const node = own.entries.get(name);
    const isOwn = node !== undefined && !(node instanceof DirectoryNode && node.isImplied);
    if (!isOwn) own.entries.set(name, WHITEOUT);
  }
}
