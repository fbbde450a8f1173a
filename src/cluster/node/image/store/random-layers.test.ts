// Random layers: the kernel's overlay of our layers must match a simple model of the image
// specification.
import { describe, expect, test } from 'vitest';
import { seededRandom, type Random } from '../../../../core/base/random.ts';
import { type BuiltEntry, type Layer } from './testing/archive-builder.ts';
import {
  createTestImageStore,
  namesOfImage,
  overlayUnavailableReason,
  OWN_NAMESPACE,
} from './testing/overlay-test-kit.ts';

const CASES = 60;
const bench = await createTestImageStore(OWN_NAMESPACE);
const refusal = await overlayUnavailableReason(bench);

/** A directory is a map of its entries, a file undefined. */
type Tree = Map<string, Tree | undefined>;

const NAMES = ['a', 'b', 'c'];

function randomPath(random: Random, depth: number): string[] {
  const length = 1 + random.integer(depth);
  return Array.from({ length }, () => NAMES[random.integer(NAMES.length)] ?? '');
}

function randomLayer(random: Random): BuiltEntry[] {
  return Array.from({ length: 1 + random.integer(8) }, () => {
    const path = randomPath(random, 4);
    const name = path.join('/');
    const folder = path.slice(0, -1).map((part) => `${part}/`);
    const kind = random.integer(10);
    if (kind < 4) return { name: `${name}/` };
    if (kind < 7) return { name };
    if (kind < 9) return { name: `${folder.join('')}.wh.${path.at(-1)}` };
    return { name: `${name}/.wh..wh..opq` };
  });
}

/** Whiteouts hit the layers below, and so come first; then each entry replaces what was there. */
function apply(root: Tree, layer: readonly BuiltEntry[]): void {
  const partsOf = ({ name }: BuiltEntry) => name.split('/').filter((part) => part !== '');
  const isWhiteout = (entry: BuiltEntry) => (partsOf(entry).at(-1) ?? '').startsWith('.wh.');
  for (const entry of layer.filter(isWhiteout)) {
    const parts = partsOf(entry);
    const hidden = parts.pop()?.slice('.wh.'.length) ?? '';
    const folder = parts.reduce<Tree | undefined>((tree, part) => tree?.get(part), root);
    if (hidden === '.wh..opq') folder?.clear();
    else folder?.delete(hidden);
  }
  for (const entry of layer.filter((other) => !isWhiteout(other))) {
    const parts = partsOf(entry);
    const name = parts.pop() ?? '';
    const folder = parts.reduce(directoryIn, root);
    if (entry.name.endsWith('/')) directoryIn(folder, name);
    else folder.set(name, undefined);
  }
}

/** The directory `name`, in place of a file if need be. */
function directoryIn(parent: Tree, name: string): Tree {
  const directory = parent.get(name) ?? new Map<string, Tree | undefined>();
  parent.set(name, directory);
  return directory;
}

function namesOf(tree: Tree, path = ''): string[] {
  return [...tree].flatMap(([name, entry]) =>
    entry ? [`${path}${name}/`, ...namesOf(entry, `${path}${name}/`)] : [`${path}${name}`],
  );
}

describe.skipIf(refusal !== undefined && process.env['NOTHING_MISSING'] !== 'true')(
  'random layers',
  () => {
    test(`${CASES} random images unpack to the files that a model predicts`, async () => {
      for (let seed = 1; seed <= CASES; seed++) {
        const random = seededRandom(seed);
        const layers: Layer[] = Array.from({ length: 2 + random.integer(4) }, () =>
          randomLayer(random),
        );
        const root: Tree = new Map();
        for (const layer of layers) apply(root, layer as BuiltEntry[]);
        const shown = await namesOfImage(bench, await bench.imageOf(...layers));
        expect(shown, `seed ${seed}: ${JSON.stringify(layers)}`).toEqual(namesOf(root).sort());
      }
    });
  },
);
