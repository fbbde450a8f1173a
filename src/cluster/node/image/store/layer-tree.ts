// The file tree of an image, which is needed to interpret each further layer. Files are plain
// numbers, because an image can have a million.
import type { FileAttributes } from '../../../../core/archive/tar-entry.ts';

/** A non-directory, represented by the index of its layer. */
type FileNode = number;

export type TreeNode = FileNode | SymlinkNode | DirectoryNode;

/** Hides an entry of the layers below. */
export const WHITEOUT = -1;

export class SymlinkNode {
  readonly target: string;
  readonly layer: number;

  constructor(target: string, layer: number) {
    this.target = target;
    this.layer = layer;
  }
}

export class DirectoryNode {
  attributes: FileAttributes;
  /** True for an opaque directory, which hides its lower layers. Unused in a merged tree. */
  hidesLower = false;
  /**
   * True if the directory exists only to hold a whiteout. Such a directory is dropped if a later
   * whiteout hides the directory itself.
   */
  isImplied = false;
  readonly entries = new Map<string, TreeNode>();

  constructor(attributes: FileAttributes) {
    this.attributes = attributes;
  }
}

/** The attributes of directories that no layer describes. */
export const DEFAULT_ATTRIBUTES: FileAttributes = { mode: 0o755, uid: 0, gid: 0, mtime: '0' };

/**
 * Applies a layer's own tree on top of `merged`, the tree of the layers below. Modifies `merged`.
 */
export function applyLayer(merged: DirectoryNode, own: DirectoryNode): void {
  merged.attributes = own.attributes;
  for (const [name, node] of own.entries) {
    const below = merged.entries.get(name);
    if (node === WHITEOUT) merged.entries.delete(name);
    else if (node instanceof DirectoryNode) {
      const target = below instanceof DirectoryNode ? below : new DirectoryNode(node.attributes);
      merged.entries.set(name, target);
      applyLayer(target, node);
    } else merged.entries.set(name, node);
  }
}

/** JSON: `[attributes, {name: entry}]`; a link is its target, a file 0, a whiteout null. */
type Listed = string | 0 | null | readonly [FileAttributes, Readonly<Record<string, unknown>>];

/** A layer's own tree as text. */
export function formatListing(own: DirectoryNode): string {
  const list = (node: TreeNode): Listed => {
    if (node instanceof SymlinkNode) return node.target;
    if (!(node instanceof DirectoryNode)) return node === WHITEOUT ? null : 0;
    const entries = Array.from(node.entries, ([name, entry]) => [name, list(entry)]);
    return [node.attributes, Object.fromEntries(entries)];
  };
  return JSON.stringify(list(own));
}

/**
 * Parses a layer's listing into the tree of that layer alone. `layer` is its position in the chain.
 */
export function parseListing(text: string, layer: number): DirectoryNode {
  const read = ([attributes, entries]: Exclude<Listed, string | 0 | null>): DirectoryNode => {
    const directory = new DirectoryNode(attributes);
    for (const [name, entry] of Object.entries(entries) as [string, Listed][]) {
      if (typeof entry === 'string') directory.entries.set(name, new SymlinkNode(entry, layer));
      else if (typeof entry === 'object' && entry) directory.entries.set(name, read(entry));
      else directory.entries.set(name, entry === 0 ? layer : WHITEOUT);
    }
    return directory;
  };
  return read(JSON.parse(text) as Exclude<Listed, string | 0 | null>);
}
