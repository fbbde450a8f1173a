// Finds out at one endpoint what an image consists of.
import { platformRank, type Platform } from '../platform.ts';
import type { ImageReference } from '../reference.ts';
import {
  createContentLoader,
  type ContentLoader,
  type ContentLoaderOptions,
  type LoadedContent,
} from './content-loader.ts';
import {
  chooseManifest,
  isIndex,
  parseManifest,
  parseObject,
  readPlatform,
  wrongPlatform,
  type Descriptor,
  type ImageIndex,
  type ImageManifest,
  type IndexEntry,
} from './manifest.ts';
import { readPullLimit, readWarnings, type PullLimit } from './notices.ts';
import { invalidContentFailure } from './registry-failure.ts';
import type { Session } from './session.ts';

/** The limit of nested indexes. Each costs a request, and real images have one or two. */
const INNER_INDEXES_MAX = 16;

/** Content together with the digest that it was checked against. */
export interface VerifiedContent {
  readonly mediaType: string;
  readonly digest: string;
  readonly bytes: Uint8Array;
}

export interface ResolvedImage {
  /** The digest that the name resolves to; that of the index for a multi-platform image. */
  readonly digest: string;
  readonly manifest: VerifiedContent;
  readonly config: VerifiedContent;
  /** Base layer first. */
  readonly layers: readonly Descriptor[];
  /** Warnings from the registry. */
  readonly notices: readonly string[];
  readonly pullLimit: PullLimit | undefined;
}

export interface ResolveImageOptions extends ContentLoaderOptions {
  readonly platform: Platform;
}

/** Whether the name still stands for one of these digests. Throws RegistryFailure. */
export async function isUnchanged(
  session: Session,
  { tag = 'latest', digest }: ImageReference,
  { known, signal }: ContentLoaderOptions & { readonly known: readonly string[] },
): Promise<boolean> {
  if (known.length === 0) return false;
  const present = await createContentLoader(session, { signal }).digestOf(digest ?? tag);
  return present !== undefined && known.includes(present);
}

/** Throws RegistryFailure. */
export async function resolveImage(
  session: Session,
  { tag = 'latest', digest }: ImageReference,
  options: ResolveImageOptions,
): Promise<ResolvedImage> {
  const loader = createContentLoader(session, options);
  const named = await loader.named(digest ?? tag);
  const { content, document, isForMachine } = await findManifest(named, loader, options.platform);
  const { config, layers } = document;
  const { bytes } = await loader.config(config.digest);
  const { os, architecture, variant } = parseObject(bytes, "the image's configuration");
  const built = readPlatform({ os, architecture, variant });
  if (!isForMachine && built && platformRank(options.platform, built) === undefined) {
    throw wrongPlatform(options.platform, [built]);
  }
  const headers = loader.replies.map((reply) => reply.headers);
  return {
    digest: named.digest,
    manifest: { ...content, mediaType: document.mediaType },
    config: { mediaType: config.mediaType, digest: config.digest, bytes },
    layers,
    notices: [...new Set(headers.flatMap(({ warning }) => readWarnings(warning)))],
    pullLimit: headers.map(readPullLimit).findLast((limit) => limit !== undefined),
  };
}

interface FoundManifest {
  readonly content: Pick<VerifiedContent, 'digest' | 'bytes'>;
  readonly document: ImageManifest;
  /**
   * True if an index has confirmed that the manifest is for this platform. Otherwise the platform
   * must be checked in the image's configuration.
   */
  readonly isForMachine: boolean;
}

async function findManifest(
  named: LoadedContent,
  loader: ContentLoader,
  machine: Platform,
): Promise<FoundManifest> {
  const top = parseManifest(named.bytes, named.contentType);
  if (top.kind === 'manifest') {
    return {
      content: { digest: named.digest, bytes: named.bytes },
      document: top,
      isForMachine: false,
    };
  }
  const index = await withInnerIndexes(top, loader, machine);
  const { digest, mediaType, platform } = chooseManifest(index, machine);
  const { bytes, contentType = mediaType } = await loader.manifest(digest);
  const document = parseManifest(bytes, contentType);
  if (document.kind === 'index') {
    throw invalidContentFailure('the image has an index that is listed as a manifest');
  }
  return { content: { digest, bytes }, document, isForMachine: platform !== undefined };
}

/** Flattens nested indexes, except for those of other platforms. */
async function withInnerIndexes(
  top: ImageIndex,
  loader: ContentLoader,
  machine: Platform,
): Promise<ImageIndex> {
  const manifests: IndexEntry[] = [];
  const indexes = [top];
  for (const index of indexes) {
    for (const entry of index.manifests) {
      const { digest, mediaType, platform } = entry;
      const isOther = platform !== undefined && platformRank(machine, platform) === undefined;
      if (!isIndex(entry) || isOther) {
        manifests.push(entry);
        continue;
      }
      if (indexes.length > INNER_INDEXES_MAX)
        throw invalidContentFailure('the image has too many indexes');
      const { bytes, contentType = mediaType } = await loader.manifest(digest);
      const inner = parseManifest(bytes, contentType);
      if (inner.kind !== 'index')
        throw invalidContentFailure('the image has a manifest that is listed as an index');
      const listed = inner.manifests.map((manifest) => ({
        ...manifest,
        platform: manifest.platform ?? platform,
      }));
      indexes.push({ ...inner, manifests: listed });
    }
  }
  return { ...top, manifests };
}
