// Rewrites a layer's archive so that GNU tar can extract it as an overlay layer. Paths are
// resolved, and whiteouts become 0:0 devices. No header reaches tar unchecked.
import {
  dataPadding,
  encodeEntry,
  type OutgoingEntry,
} from '../../../../core/archive/tar-encode.ts';
import {
  damagedArchiveError,
  type FileAttributes,
  type TarEntry,
} from '../../../../core/archive/tar-entry.ts';
import type { TarHandler } from '../../../../core/archive/tar-reader.ts';
import { DEFAULT_ATTRIBUTES, DirectoryNode, SymlinkNode, WHITEOUT } from './layer-tree.ts';
import {
  entryAt,
  splitArchivePath,
  pathOf,
  resolveDirectory,
  rootPosition,
  visibleLowerDirectory,
  type DirectoryPosition,
} from './layer-view.ts';
import { addWhiteoutsForOpaqueDirectories } from './whiteouts.ts';

/** Receives the rewritten archive. */
export interface RewriterOutput {
  write(bytes: Buffer): void;
  /** Deletes what was extracted at this path, before anything else is written. */
  remove(path: string): void;
}

export interface RewriterOptions {
  readonly output: RewriterOutput;
  /** The merged tree of the layers below. */
  readonly lower: DirectoryNode | undefined;
  /** Number of this layer. */
  readonly layer: number;
  /** Reduces attributes to those that can be written here. */
  readonly mapAttributes: (attributes: FileAttributes) => FileAttributes;
  /** The path of a lower layer's file, as the target of a hard link. */
  readonly lowerFile: (layer: number, path: string) => string;
  /**
   * False if whiteout devices cannot be created. The deletions are then applied when the layers are
   * flattened.
   */
  readonly takesWhiteouts: boolean;
  /** Entries beyond this number are refused. */
  readonly entriesMax: number;
}

const WHITEOUT_ATTRIBUTES: FileAttributes = { ...DEFAULT_ATTRIBUTES, mode: 0 };

const WHITEOUT_PREFIX = '.wh.';
const OPAQUE = '.wh..wh..opq';
/** The prefix of AUFS metadata directories at the root. */
const AUFS_PREFIX = '.wh..wh.';

/** The kernel's length limit for symlink targets. */
const TARGET_BYTES_MAX = 4095;

/** An entry's destination, with symlinks resolved. */
interface Target {
  readonly place: DirectoryPosition;
  readonly name: string;
  readonly path: string;
}

export class LayerRewriter implements TarHandler {
  /** The layer's own tree; complete after finish(). */
  readonly own: DirectoryNode;
  readonly #options: RewriterOptions;
  readonly #root: DirectoryPosition;
  /** Paths of devices, which are left out: a container has its own /dev. */
  readonly #devices = new Set<string>();
  /**
   * Caches the previous entry's directory, because the next entry is usually in the same directory.
   */
  #last: { directory: string; place: DirectoryPosition } | undefined;
  #entries = 0;
  /** The data size of the current entry; undefined if its data is skipped. */
  #dataSize: number | undefined;
  #removed = false;

  constructor(options: RewriterOptions) {
    this.#options = options;
    this.own = new DirectoryNode(options.lower?.attributes ?? DEFAULT_ATTRIBUTES);
    this.#root = rootPosition(this.own, options.lower);
  }

  entry(entry: TarEntry): void {
    this.#dataSize = undefined;
    if (++this.#entries > this.#options.entriesMax) {
      throw damagedArchiveError(`the layer has more than ${this.#options.entriesMax} entries`);
    }
    const parts = splitArchivePath(entry.name);
    const name = parts.pop();
    if (name === undefined) this.#setRoot(entry);
    else if ((parts[0] ?? name).startsWith(AUFS_PREFIX) && name !== OPAQUE) return;
    else {
      const place = this.#resolve(parts);
      const target = { place, name, path: pathOf(place, name) };
      if (name.startsWith(WHITEOUT_PREFIX)) this.#whiteout(target);
      else this.#add(target, entry);
    }
  }

  data(chunk: Buffer): void {
    if (this.#dataSize !== undefined) this.#options.output.write(chunk);
  }

  dataEnd(): void {
    if (this.#dataSize !== undefined) this.#options.output.write(dataPadding(this.#dataSize));
  }

  /** Writes what can be known only at the end: the whiteouts, and the root's attributes. */
  finish(): void {
    for (const { path, directory } of addWhiteoutsForOpaqueDirectories(
      this.own,
      this.#options.lower,
    )) {
      const whiteout = { type: 'character-device', attributes: WHITEOUT_ATTRIBUTES } as const;
      if (!directory && !this.#options.takesWhiteouts) continue;
      const implied = directory && { type: 'directory' as const, attributes: directory.attributes };
      this.#emit({ name: path, ...(implied ?? whiteout) });
    }
    // After a removal, the directories are emitted again, because the new tar process would not
    // restore their times otherwise.
    if (this.#removed) this.#repeatDirectories(this.own, '');
    this.#emit({ name: './', type: 'directory', attributes: this.own.attributes });
  }

  #setRoot({ type, attributes }: TarEntry): void {
    if (type !== 'directory')
      throw damagedArchiveError(`the archive makes the root of the image a ${type}`);
    this.own.attributes = attributes;
  }

  #resolve(parts: readonly string[]): DirectoryPosition {
    const directory = parts.join('/');
    if (this.#last?.directory === directory) return this.#last.place;
    const place = resolveDirectory(this.#root, parts);
    this.#last = { directory, place };
    return place;
  }

  #whiteout({ place, name, path }: Target): void {
    if (name === WHITEOUT_PREFIX) {
      throw damagedArchiveError(`the archive has a whiteout without a name: ${path}`);
    }
    if (name !== OPAQUE) this.#hide(place, name.slice(WHITEOUT_PREFIX.length));
    // An opaque marker is ignored if the lower layers have no such directory.
    else if (place.lower) this.#imply(place).hidesLower = true;
    this.#last = undefined;
  }

  /** Hides the lower layers' entry `name`. This layer's own entry of that name is kept. */
  #hide(place: DirectoryPosition, name: string): void {
    const own = place.own?.entries.get(name);
    const isAbsent = own === undefined || (own instanceof DirectoryNode && own.isImplied);
    if (isAbsent && visibleLowerDirectory(place)?.entries.has(name)) {
      this.#imply(place).entries.set(name, WHITEOUT);
    } else if (own instanceof DirectoryNode) own.hidesLower = true;
  }

  #add(target: Target, entry: TarEntry): void {
    const { type, attributes, linkName, size, sparse } = entry;
    const { path } = target;
    if (type === 'directory') this.#addDirectory(target, attributes);
    else if (type === 'link') this.#addLink(target, linkName);
    else if (type === 'symlink') {
      if (linkName === '' || linkName.length > TARGET_BYTES_MAX) {
        throw damagedArchiveError(`the archive has a link with an invalid target: ${path}`);
      }
      this.#replace(target, new SymlinkNode(linkName, this.#options.layer));
      this.#emit({ name: path, type, attributes, linkName });
    } else if (type === 'file' || type === 'fifo') {
      this.#replace(target, this.#options.layer);
      this.#dataSize = size;
      this.#emit({ name: path, type, attributes, size, ...(sparse ? { sparse } : {}) });
    } else this.#leaveOut(target);
  }

  #leaveOut(target: Target): void {
    this.#remove(target);
    this.#hide(target.place, target.name);
    this.#devices.add(target.path);
  }

  #addDirectory(target: Target, attributes: FileAttributes): void {
    const existing = this.#ensure(target.place).entries.get(target.name);
    if (existing instanceof DirectoryNode) {
      existing.attributes = attributes;
      existing.isImplied = false;
    } else this.#makeDirectory(target, attributes);
    this.#emit({ name: target.path, type: 'directory', attributes });
  }

  #addLink(link: Target, linkName: string): void {
    const parts = splitArchivePath(linkName);
    const name = parts.pop();
    const place = resolveDirectory(this.#root, parts);
    const path = pathOf(place, name);
    if (this.#devices.has(path)) return this.#leaveOut(link);
    const node = name === undefined ? this.own : entryAt(place, name);
    if (node === undefined || node === WHITEOUT || node instanceof DirectoryNode) {
      const what = node instanceof DirectoryNode ? 'a directory' : 'missing';
      throw damagedArchiveError(
        `the archive has a hard link, ${link.path}, to ${path}, which is ${what}`,
      );
    }
    if (path === link.path) return;
    const { layer, lowerFile } = this.#options;
    const isSymlink = node instanceof SymlinkNode;
    this.#replace(link, isSymlink ? new SymlinkNode(node.target, layer) : layer);
    // Layers never change, so a hard link can point to a lower layer's file instead of a copy.
    const holder = isSymlink ? node.layer : node;
    const file = holder === layer ? path : lowerFile(holder, path);
    this.#emit({ name: link.path, type: 'link', linkName: file, attributes: DEFAULT_ATTRIBUTES });
  }

  #replace(target: Target, node: number | SymlinkNode): void {
    const { place, name, path } = target;
    const existing = place.own?.entries.get(name);
    if (existing instanceof DirectoryNode) this.#remove(target);
    // Only a directory must be removed first. tar replaces any other entry by itself.
    else if (existing !== undefined) this.#last = undefined;
    this.#ensure(place).entries.set(name, node);
    this.#devices.delete(path);
    if (node instanceof SymlinkNode) this.#last = undefined;
  }

  /** Removes what this layer has already written at the target. */
  #remove({ place, name, path }: Target): void {
    const existing = place.own?.entries.get(name);
    if (existing === undefined || existing === WHITEOUT) return;
    place.own?.entries.delete(name);
    this.#last = undefined;
    if (existing instanceof DirectoryNode && existing.isImplied) return;
    this.#removed = true;
    this.#options.output.remove(path);
  }

  /**
   * Returns this layer's directory at `place`. A new one is created with the attributes of the
   * lower layers' directory.
   */
  #ensure(place: DirectoryPosition): DirectoryNode {
    const { parent, name, own } = place;
    if (!parent) return this.own;
    if (own && !own.isImplied) return own;
    const existing = this.#ensure(parent).entries.get(name);
    const path = pathOf(place);
    const attributes = place.lower?.attributes ?? DEFAULT_ATTRIBUTES;
    const isThere = existing instanceof DirectoryNode;
    const directory = isThere
      ? existing
      : this.#makeDirectory({ place: parent, name, path }, attributes);
    place.own = directory;
    if (isThere && !existing.isImplied) return directory;
    directory.isImplied = false;
    this.#emit({ name: path, type: 'directory', attributes: directory.attributes });
    return directory;
  }

  /**
   * Returns this layer's node for `place`. If there is none, adds an implied directory, which only
   * serves to hold whiteouts.
   */
  #imply(place: DirectoryPosition): DirectoryNode {
    const { parent, name, lower } = place;
    if (!parent) return this.own;
    const siblings = this.#imply(parent).entries;
    const existing = siblings.get(name);
    if (existing instanceof DirectoryNode) return existing;
    const directory = new DirectoryNode(lower?.attributes ?? DEFAULT_ATTRIBUTES);
    directory.isImplied = true;
    siblings.set(name, directory);
    return directory;
  }

  #makeDirectory(target: Target, attributes: FileAttributes): DirectoryNode {
    const siblings = this.#ensure(target.place).entries;
    const directory = new DirectoryNode(attributes);
    // If this layer already has an entry of that name, it replaced the lower directory, whose
    // content must stay hidden.
    directory.hidesLower = siblings.has(target.name);
    // Removes any existing entry first, because some versions of tar would follow a symlink to a
    // directory instead of replacing it.
    this.#remove(target);
    siblings.set(target.name, directory);
    this.#last = undefined;
    return directory;
  }

  #repeatDirectories(directory: DirectoryNode, path: string): void {
    for (const [name, node] of directory.entries) {
      if (!(node instanceof DirectoryNode)) continue;
      this.#repeatDirectories(node, `${path}${name}/`);
      this.#emit({ name: `${path}${name}`, type: 'directory', attributes: node.attributes });
    }
  }

  #emit(entry: OutgoingEntry): void {
    const attributes = this.#options.mapAttributes(entry.attributes);
    this.#options.output.write(encodeEntry({ ...entry, attributes }));
  }
}
