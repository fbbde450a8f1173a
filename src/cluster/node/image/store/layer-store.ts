// The layers of a store. Each is a directory `layers/<chain id>/` with `files/` (a lower directory
// of an overlay), `listing.json` (the names of those files) and `layer.json`. A layer appears
// atomically and never changes.
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  writeFileSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { OrdinalError, systemErrorCode } from '../../../../core/base/errors.ts';
import { runOrThrow } from '../../runtime/command-runner.ts';
import { readRecord } from '../../runtime/disk-record.ts';
import { ownIdentity } from '../../runtime/process-identity.ts';
import { digestName } from './digest.ts';
import { applyLayer, DEFAULT_ATTRIBUTES, DirectoryNode, parseListing } from './layer-tree.ts';
import { LAYERS, LAYER_LINKS_DIRECTORY, type StoreContext } from './store-context.ts';
import { listDirectoryIfExists } from './workspace.ts';

export interface LayerRecord {
  readonly parent: string | undefined;
  /** The uncompressed size of its archive. */
  readonly sizeBytes: number;
  /** True if its whiteouts were not written, so that it cannot be stacked in an overlay. */
  readonly lacksWhiteouts?: boolean;
  /** The boot in which it was written. Unless marked durable, it is invalid after a reboot. */
  readonly bootId: string;
}

/** The marker file of a layer that has been flushed to disk. */
const DURABLE = 'durable';
const RECORD = 'layer.json';
const LISTING = 'listing.json';
export const LAYER_FILES_DIRECTORY = 'files';

/** The length of a layer's short link name, which is long enough for the layers of one machine. */
const LINK_NAME_LENGTH = 8;

/** `layers/<chain id>`, relative to the store. */
export function layerPath(chainId: string): string {
  return `${LAYERS}/${digestName(chainId)}`;
}

/** Reads a layer's record. Undefined if it is missing or was only partly written. */
export function readLayer({ directory }: StoreContext, name: string): LayerRecord | undefined {
  return readRecord<LayerRecord>(join(directory, LAYERS, name, RECORD));
}

/**
 * Renames the directory `tree` into place as the layer `name`. Returns false and leaves `tree` if
 * another process installed the layer first.
 */
export function installLayer(
  { directory }: StoreContext,
  tree: string,
  layer: Omit<LayerRecord, 'bootId'> & { readonly name: string; readonly listing: string },
): boolean {
  const { name, listing, ...record } = layer;
  const { bootId } = ownIdentity();
  writeFileSync(join(tree, LISTING), listing);
  writeFileSync(join(tree, RECORD), JSON.stringify({ ...record, bootId }));
  try {
    renameSync(tree, join(directory, LAYERS, name));
    return true;
  } catch (error) {
    const exists = ['ENOTEMPTY', 'EEXIST'].includes(systemErrorCode(error) ?? '');
    if (exists) return false;
    throw error;
  }
}

/**
 * Like `installLayer`, for a complete layer directory from another store. The layer is treated as
 * not yet flushed to disk.
 */
export function adoptLayer(context: StoreContext, tree: string, name: string): void {
  const record = readRecord<LayerRecord>(join(tree, RECORD));
  if (!record) throw new OrdinalError('ORD_IMAGE_STORE', `the layer ${name} has no record`);
  rmSync(join(tree, DURABLE), { force: true });
  installLayer(context, tree, {
    ...record,
    name,
    listing: readFileSync(join(tree, LISTING), 'utf8'),
  });
}

/** The chain ids from the lowest layer up to this one. */
export function chainIdsUpTo(context: StoreContext, chainId: string | undefined): string[] {
  const chain: string[] = [];
  for (let id = chainId; id !== undefined;) {
    const layer = readLayer(context, digestName(id));
    if (!layer) throw new OrdinalError('ORD_IMAGE_STORE', `the layer ${id} is not in the store`);
    chain.unshift(id);
    id = layer.parent;
  }
  return chain;
}

/**
 * Merges the trees of the layers in `chain`, which is ordered bottom first. Each file node records
 * the position of its layer in the chain.
 */
export function readTree({ directory }: StoreContext, chain: readonly string[]): DirectoryNode {
  const merged = new DirectoryNode(DEFAULT_ATTRIBUTES);
  for (const [index, id] of chain.entries()) {
    const listing = readFileSync(join(directory, layerPath(id), LISTING), 'utf8');
    applyLayer(merged, parseListing(listing, index));
  }
  return merged;
}

/** Makes sure that there is a short link to the files of a layer; returns its path. */
export function linkLayer({ directory }: StoreContext, name: string): string {
  const target = `../${LAYERS}/${name}/${LAYER_FILES_DIRECTORY}`;
  const hex = name.slice(name.lastIndexOf('-') + 1);
  for (let length = LINK_NAME_LENGTH; ; length++) {
    // A flattened directory gets a prefix, because it shares its top layer's digest.
    const link = `${LAYER_LINKS_DIRECTORY}/${name.startsWith('flat') ? 'f' : ''}${hex.slice(0, length)}`;
    try {
      symlinkSync(target, join(directory, link));
      return link;
    } catch (error) {
      if (systemErrorCode(error) !== 'EEXIST') throw error;
      if (readlinkSync(join(directory, link)) === target) return link;
    }
  }
}

/** Waits until all layers are on disk, so that they outlive a power failure. */
export async function syncLayers({ directory, runner }: StoreContext): Promise<void> {
  const layers = join(directory, LAYERS);
  const isNew = (name: string) => !existsSync(join(layers, name, DURABLE));
  const fresh = listDirectoryIfExists(layers).filter(isNew);
  if (fresh.length === 0) return;
  await runOrThrow(runner, ['sync', '-f', directory], {
    code: 'ORD_IMAGE_STORE',
    what: 'cannot flush the layers to disk',
  });
  for (const name of fresh) {
    // The layer may be gone, if another process has garbage collected it.
    if (existsSync(join(layers, name))) writeFileSync(join(layers, name, DURABLE), '');
  }
}

/** Names of layers that a power failure may have torn. */
export function possiblyIncompleteLayers(context: StoreContext): string[] {
  const { bootId } = ownIdentity();
  return listDirectoryIfExists(join(context.directory, LAYERS)).filter((name) => {
    const layer = readLayer(context, name);
    const isDurable = existsSync(join(context.directory, LAYERS, name, DURABLE));
    return !layer || !(isDurable || layer.bootId === bootId);
  });
}

/** A new directory for the files of a layer, in a workspace. */
export function createLayerDirectory(workspace: string, name: string): string {
  const tree = join(workspace, name);
  mkdirSync(join(tree, LAYER_FILES_DIRECTORY), { recursive: true });
  return tree;
}
