// Mount options must fit into one page, which allows about 60 layers. The lowest layers of a deeper
// image are merged into one directory of hard links.
import { join } from 'node:path';
import { encodeEntry, type OutgoingEntry } from '../../../../core/archive/tar-encode.ts';
import { assertDefined } from '../../../../core/base/pure/assert.ts';
import { digestName } from './digest.ts';
import {
  LAYER_FILES_DIRECTORY,
  installLayer,
  layerPath,
  linkLayer,
  createLayerDirectory,
  readLayer,
  readTree,
} from './layer-store.ts';
import { DEFAULT_ATTRIBUTES, DirectoryNode, SymlinkNode } from './layer-tree.ts';
import { removeTrees, type StoreContext } from './store-context.ts';
import { TarExtraction } from './tar-extraction.ts';
import { protectFromCollection, type Workspace } from './workspace.ts';

/** The path of a stored layer's file, relative to a layer that is being written in a workspace. */
export function storedLayerFilePath(chainId: string, path: string): string {
  return `../../../../${layerPath(chainId)}/${LAYER_FILES_DIRECTORY}/${path}`;
}

export interface OverlayLayers {
  /** The names of the flattened layer directories, which exist in addition to the chain's own. */
  readonly made: readonly string[];
  /** The overlay's lower directories, top first and relative to the store. */
  readonly lower: readonly string[];
}

/**
 * Returns the directories to mount as an overlay for the layers in `chain`, which is ordered bottom
 * first.
 */
export async function overlayLayers(
  context: StoreContext,
  workspace: Workspace,
  chain: readonly string[],
): Promise<OverlayLayers> {
  const links = chain.map((id) => linkLayer(context, digestName(id)));
  const bytesOf = (link: string) => join(context.directory, link).length + 1;
  const longest = Math.max(0, ...links.map(bytesOf)) + 1;
  const isSingle = chain.slice(1).some((id) => readLayer(context, digestName(id))?.lacksWhiteouts);
  const countMax = isSingle ? 1 : Math.max(1, Math.floor(context.lowerBytesMax / longest));
  if (links.length > 0 && links.length <= countMax) return { made: [], lower: links.reverse() };
  const flattened = chain.slice(0, chain.length - countMax + 1);
  const name = await flatten(context, workspace, flattened);
  const above = links.slice(flattened.length).reverse();
  return { made: [name], lower: [...above, linkLayer(context, name)] };
}

/** Merges the lowest layers into one directory, which is empty for an empty chain. */
async function flatten(
  context: StoreContext,
  workspace: Workspace,
  chain: readonly string[],
): Promise<string> {
  const top = chain.at(-1);
  const name = top === undefined ? 'flat-empty' : `flat-${digestName(top)}`;
  await protectFromCollection(workspace, name, context.clock);
  if (readLayer(context, name)) return name;
  const tree = createLayerDirectory(workspace.path, name);
  const { runner, ids } = context;
  const extraction = new TarExtraction({
    runner,
    ids,
    directory: join(tree, LAYER_FILES_DIRECTORY),
  });
  try {
    const mapAttributes = await context.attributes();
    for (const entry of mergedEntries(readTree(context, chain), chain, '.')) {
      const attributes = mapAttributes(entry.attributes);
      extraction.write(encodeEntry({ ...entry, attributes }));
      // Flushes at each directory, because queuing a million entries would take too much memory.
      if (entry.type === 'directory') await extraction.flush();
    }
    await extraction.finish();
    installLayer(context, tree, { name, parent: undefined, sizeBytes: 0, listing: '' });
    return name;
  } finally {
    await extraction.abort();
    await removeTrees(context, [tree]);
  }
}

/**
 * Yields a merged tree as archive entries: its directories, and hard links to the files in the
 * layers.
 */
function* mergedEntries(
  directory: DirectoryNode,
  chain: readonly string[],
  path: string,
): Generator<OutgoingEntry> {
  yield { name: path, type: 'directory', attributes: directory.attributes };
  for (const [name, node] of directory.entries) {
    const at = `${path}/${name}`;
    if (node instanceof DirectoryNode) yield* mergedEntries(node, chain, at);
    else {
      const layer = node instanceof SymlinkNode ? node.layer : node;
      const linkName = storedLayerFilePath(assertDefined(chain[layer], 'a layer of the chain'), at);
      yield { name: at, type: 'link', linkName, attributes: DEFAULT_ATTRIBUTES };
    }
  }
}
