// A view of the image while a layer is being written: the new layer's tree on top of the merged
// tree of the lower layers. Paths are resolved as they would be in a container with this root.
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { DirectoryNode, SymlinkNode, WHITEOUT, type TreeNode } from './layer-tree.ts';

/** A place where a directory is, or would be. */
export interface DirectoryPosition {
  /** Relative to the layer's root, whose own path is empty. */
  readonly path: string;
  readonly name: string;
  /** Undefined at the root. */
  readonly parent: DirectoryPosition | undefined;
  /** The directory in the layer that is being written. */
  own: DirectoryNode | undefined;
  /** The directory in the lower layers, if it is visible. */
  readonly lower: DirectoryNode | undefined;
}

/** The kernel's limit for following symlinks. */
const LINKS_MAX = 40;

/** The kernel's limit for the length of a path. */
const PATH_BYTES_MAX = 4095;

/**
 * Splits an archive path. Absolute paths, which `ko` writes, start at the image's root. Throws for
 * a path that escapes the root.
 */
export function splitArchivePath(name: string): string[] {
  const parts: string[] = [];
  for (const part of name.split('/')) {
    if (part === '' || part === '.') continue;
    if (part !== '..') parts.push(part);
    else if (parts.pop() === undefined) {
      throw damagedArchiveError(
        `the archive has a path that points outside the image: ${name.slice(0, 200)}`,
      );
    }
  }
  if (name.length > PATH_BYTES_MAX) {
    throw damagedArchiveError(
      `the archive has a name of ${name.length} bytes: ${name.slice(0, 100)}…`,
    );
  }
  return parts;
}

export function rootPosition(
  own: DirectoryNode,
  lower: DirectoryNode | undefined,
): DirectoryPosition {
  return { path: '', name: '', parent: undefined, own, lower };
}

/** The entry `name` in the directory `place`, from this layer or else from the lower layers. */
export function entryAt(place: DirectoryPosition, name: string): TreeNode | undefined {
  const own = place.own?.entries.get(name);
  return own ?? visibleLowerDirectory(place)?.entries.get(name);
}

/** The lower layers' directory at `place`, or undefined if this layer hides it. */
export function visibleLowerDirectory(place: DirectoryPosition): DirectoryNode | undefined {
  return place.own?.hidesLower ? undefined : place.lower;
}

/** Resolves the directory path `parts`, following all symlinks. The directory need not exist. */
export function resolveDirectory(
  root: DirectoryPosition,
  parts: readonly string[],
): DirectoryPosition {
  const pending = [...parts].reverse();
  let place = root;
  let links = 0;
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    if (name === '' || name === '.') continue;
    if (name === '..') {
      place = place.parent ?? root;
      continue;
    }
    const node = entryAt(place, name);
    if (!(node instanceof SymlinkNode)) {
      place = step(place, name);
      continue;
    }
    if (++links > LINKS_MAX)
      throw damagedArchiveError(`the archive has a path with a symbolic link loop: ${name}`);
    if (node.target.startsWith('/')) place = root;
    pending.push(...node.target.split('/').reverse());
  }
  return place;
}

/** The path of a directory, or of the entry `name` in it, relative to the layer's root. */
export function pathOf({ path: directory }: DirectoryPosition, name = ''): string {
  const path = directory === '' || name === '' ? directory + name : `${directory}/${name}`;
  if (path.length <= PATH_BYTES_MAX) return path;
  throw damagedArchiveError(`the archive has a path that resolves to ${path.length} bytes`);
}

function step(parent: DirectoryPosition, name: string): DirectoryPosition {
  const own = parent.own?.entries.get(name);
  const lower = visibleLowerDirectory(parent)?.entries.get(name);
  const isHidden = own === WHITEOUT || (own !== undefined && !(own instanceof DirectoryNode));
  return {
    path: pathOf(parent, name),
    name,
    parent,
    own: own instanceof DirectoryNode ? own : undefined,
    lower: lower instanceof DirectoryNode && !isHidden ? lower : undefined,
  };
}
