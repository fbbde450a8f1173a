// Lists the images of an archive, from manifest.json (`docker save`) or index.json (OCI layout). If
// it has both, manifest.json wins, as in Docker.
import { isJsonObject } from '../../../../core/api/meta/object.ts';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { digestOf } from '../digest.ts';
import { choosePlatform, formatPlatform, type Platform } from '../platform.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { digestName, isDigest } from './digest.ts';

export interface ArchivedImage {
  readonly config: Buffer;
  /** Files of the archive, lowest layer first. */
  readonly layers: readonly string[];
  /**
   * The image's names as the archive has them: `postgres:17`, `docker.io/library/postgres:17`, or
   * only a tag.
   */
  readonly names: readonly string[];
  readonly manifestDigest: string | undefined;
}

interface Descriptor {
  readonly digest: string;
  readonly platform: Platform | undefined;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The maximum nesting of image indexes. */
const INDEX_DEPTH_MAX = 3;

/** Annotations with the name of an image, the fullest first. */
const NAME_ANNOTATIONS = ['io.containerd.image.name', 'org.opencontainers.image.ref.name'];

/** Returns an empty list if the files are not an image archive. */
export async function listArchivedImages(
  files: ArchiveFiles,
  platform: Platform,
): Promise<ArchivedImage[]> {
  const manifest = await readJson(files, 'manifest.json');
  const index = await readJson(files, 'index.json');
  if (Array.isArray(manifest) && manifest.length > 0) {
    const digests = await digestsByConfig(files, index);
    return Promise.all(manifest.map((entry: unknown) => dockerImage(files, entry, digests)));
  }
  const descriptors = isJsonObject(index) ? descriptorsOf(index['manifests']) : [];
  const images: ArchivedImage[] = [];
  for (const descriptor of withOneOfEachName(descriptors, platform)) {
    images.push(await ociImage(files, descriptor, { platform, depth: 0 }));
  }
  return images;
}

/** Reads manifest digests from the OCI layout that newer Docker versions also write. */
async function digestsByConfig(
  files: ArchiveFiles,
  index: unknown,
): Promise<ReadonlyMap<string, string>> {
  const digests = new Map<string, string>();
  for (const { digest } of isJsonObject(index) ? descriptorsOf(index['manifests']) : []) {
    const outer = await readManifest(files, digest);
    const inner = isJsonObject(outer) ? descriptorsOf(outer['manifests']) : [];
    // Some of these reads find nothing, because the archive lacks the manifests of other platforms.
    const others = await Promise.all(
      inner.map((descriptor) => readManifest(files, descriptor.digest)),
    );
    for (const manifest of [outer, ...others]) {
      const [config] = isJsonObject(manifest) ? descriptorsOf([manifest['config']]) : [];
      if (config) digests.set(config.digest, digest);
    }
  }
  return digests;
}

/** Undefined if the manifest is missing or does not match its digest. */
async function readManifest(files: ArchiveFiles, digest: string): Promise<unknown> {
  const bytes = isDigest(digest) ? await files.read(blobPath(digest)) : undefined;
  if (!bytes || digestOf(bytes) !== digest) return undefined;
  return await readJson(files, blobPath(digest));
}

async function dockerImage(
  files: ArchiveFiles,
  entry: unknown,
  digests: ReadonlyMap<string, string>,
): Promise<ArchivedImage> {
  const { Config, Layers, RepoTags } = isJsonObject(entry) ? entry : {};
  const config = typeof Config === 'string' ? await files.read(Config) : undefined;
  if (!config || !Array.isArray(Layers))
    throw damagedArchiveError('manifest.json refers to missing files');
  const names = Array.isArray(RepoTags) ? RepoTags.map(String) : [];
  const manifestDigest = digests.get(digestOf(config));
  return { config, layers: Layers.map(String), names, manifestDigest };
}

/**
 * Keeps one image for each name: the one whose platform fits best. Unnamed images form one such
 * group.
 */
function withOneOfEachName(descriptors: readonly Descriptor[], platform: Platform): Descriptor[] {
  const groups = new Map<string, Descriptor[]>();
  for (const descriptor of descriptors) {
    const key = descriptor.platform ? (nameOf(descriptor) ?? '') : descriptor.digest;
    groups.set(key, [...(groups.get(key) ?? []), descriptor]);
  }
  return Array.from(groups.values(), (group) => chooseOne(group, platform));
}

function chooseOne(candidates: readonly Descriptor[], platform: Platform): Descriptor {
  const chosen = candidates.length === 1 ? candidates[0] : choosePlatform(candidates, platform);
  if (chosen) return chosen;
  const there = candidates.flatMap((candidate) => candidate.platform ?? []).map(formatPlatform);
  const known = there.filter((name) => !name.startsWith('unknown')).join(', ') || 'nothing';
  const wanted = formatPlatform(platform);
  throw new OrdinalError('ORD_IMAGE_PLATFORM', `the image is for ${known}, not for ${wanted}`);
}

async function ociImage(
  files: ArchiveFiles,
  descriptor: Descriptor,
  { platform, depth }: { platform: Platform; depth: number },
): Promise<ArchivedImage> {
  const manifest = JSON.parse((await readBlob(files, descriptor.digest)).toString()) as unknown;
  if (!isJsonObject(manifest))
    throw damagedArchiveError(`the manifest ${descriptor.digest} is not a JSON object`);
  const { manifests, layers, config } = manifest;
  // CVE-2021-41190: reject a document that is both an index and a manifest.
  if (manifests !== undefined && layers !== undefined) {
    throw damagedArchiveError(`the manifest ${descriptor.digest} is both a list and an image`);
  }
  if (manifests !== undefined && depth < INDEX_DEPTH_MAX) {
    const inner = chooseOne(descriptorsOf(manifests), platform);
    const image = await ociImage(files, inner, { platform, depth: depth + 1 });
    return { ...image, names: namesOf(descriptor), manifestDigest: descriptor.digest };
  }
  const [configDescriptor] = descriptorsOf([config]);
  if (!configDescriptor)
    throw damagedArchiveError(`the manifest ${descriptor.digest} does not specify a configuration`);
  return {
    config: await readBlob(files, configDescriptor.digest),
    layers: descriptorsOf(layers).map(({ digest }) => blobPath(digest)),
    names: namesOf(descriptor),
    manifestDigest: descriptor.digest,
  };
}

function descriptorsOf(value: unknown): Descriptor[] {
  const items: readonly unknown[] = Array.isArray(value) ? value : [];
  return items
    .filter(
      (item): item is Omit<Descriptor, 'platform'> & Record<string, unknown> =>
        isJsonObject(item) && typeof item['digest'] === 'string',
    )
    .map((item) => ({ ...item, platform: platformOf(item['platform']) }));
}

function platformOf(value: unknown): Platform | undefined {
  if (!isJsonObject(value)) return undefined;
  const [os = '', architecture = '', variant] = ['os', 'architecture', 'variant'].map((key) => {
    const text = value[key];
    return typeof text === 'string' ? text : undefined;
  });
  return { os, architecture, variant };
}

function nameOf({ annotations }: Descriptor): string | undefined {
  return NAME_ANNOTATIONS.map((key) => annotations?.[key]).find((name) => name !== undefined);
}

function namesOf(descriptor: Descriptor): string[] {
  const name = nameOf(descriptor);
  return name === undefined ? [] : [name];
}

function blobPath(digest: string): string {
  return `blobs/${digestName(digest).replace('-', '/')}`;
}

async function readBlob(files: ArchiveFiles, digest: string): Promise<Buffer> {
  const content = await files.read(blobPath(digest));
  if (!content) throw damagedArchiveError(`the archive refers to a missing file: ${digest}`);
  if (!digest.startsWith('sha256:') || digestOf(content) === digest) return content;
  throw damagedArchiveError(`a file in the archive is damaged: ${digest}`);
}

async function readJson(files: ArchiveFiles, name: string): Promise<unknown> {
  const content = await files.read(name);
  if (!content) return undefined;
  try {
    return JSON.parse(content.toString());
  } catch {
    throw damagedArchiveError(`${name} in the archive is not valid JSON`);
  }
}
