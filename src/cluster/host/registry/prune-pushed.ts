// Deletes pushed images that are untagged or that no pod uses.
import { referencedDigests, type PushedImages } from './pushed-images.ts';

export interface PruneOptions {
  /** Images that pods use, by `name:tag` or `name@digest` without the registry. */
  readonly used: ReadonlySet<string>;
  /** Also deletes unused images that have a tag. */
  readonly all: boolean;
  readonly nowMs: number;
}

/** Files younger than this are not pruned, because they may belong to a push in progress. */
const PUSH_MS = 3_600_000;

/** Resolves with the number of bytes freed. */
export async function prunePushed(
  images: PushedImages,
  { used, all, nowMs }: PruneOptions,
): Promise<number> {
  const kept = new Set<string>();
  const keep = async (name: string, reference: string) => {
    const manifest = await images.manifest(name, reference);
    kept.add(manifest?.digest ?? reference);
    for (const part of manifest ? referencedDigests(manifest.content) : []) await keep(name, part);
  };
  for (const name of await images.repositories()) {
    for (const tag of await images.tags(name)) {
      await (!all || used.has(`${name}:${tag}`) ? keep(name, tag) : images.remove(name, tag));
    }
    for (const digest of await images.digests(name)) {
      if (used.has(`${name}@${digest}`)) await keep(name, digest);
    }
  }
  return await images.sweep(kept, all ? Infinity : nowMs - PUSH_MS);
}
