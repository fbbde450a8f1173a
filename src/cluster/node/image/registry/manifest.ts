// Strictly parses image manifests and multi-platform indexes.
import { isJsonObject, type JsonObject } from '../../../../core/api/meta/object.ts';
import { isDigest } from '../digest.ts';
import { choosePlatform, formatPlatform, type Platform } from '../platform.ts';
import { invalidContentFailure } from './registry-failure.ts';

/** Content by its digest. */
export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  /** Bytes */
  readonly size: number;
  /** Alternative URLs, which are the only source of non-distributable layers. */
  readonly urls: readonly string[];
}

export interface ImageManifest {
  readonly kind: 'manifest';
  readonly mediaType: string;
  readonly config: Descriptor;
  /** Base layer first. */
  readonly layers: readonly Descriptor[];
}

export interface ImageIndex {
  readonly kind: 'index';
  readonly mediaType: string;
  readonly manifests: readonly IndexEntry[];
}

export interface IndexEntry extends Descriptor {
  readonly platform: Platform | undefined;
}

const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
const DOCKER_MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json';
const DOCKER_LIST = 'application/vnd.docker.distribution.manifest.list.v2+json';
const MANIFESTS = [OCI_MANIFEST, DOCKER_MANIFEST];
const INDEXES = [OCI_INDEX, DOCKER_LIST];

/** `Accept` of requests for manifests. */
export const MANIFEST_TYPES = [...MANIFESTS, ...INDEXES].join(', ');

/** Generic content types, which plain web servers and some proxies send. */
const VAGUE_TYPES = ['', 'application/json', 'application/octet-stream', 'text/plain'];

/** The media types of image configurations. The last two were written by old clients. */
const IMAGE_CONFIGS = [
  'application/vnd.oci.image.config.v1+json',
  'application/vnd.docker.container.image.v1+json',
  'application/octet-stream',
  '',
];

/** Reads a manifest or an index. Throws RegistryFailure `invalid`. */
export function parseManifest(
  bytes: Uint8Array,
  contentType: string | undefined,
): ImageManifest | ImageIndex {
  const declared = (contentType ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? '';
  if (declared === 'text/html') {
    throw invalidContentFailure('the registry returned a web page instead of a manifest', {
      advice: 'Check that this is a registry, and that no proxy or login page is in between.',
    });
  }
  const document = parseObject(bytes, 'the manifest');
  refuseSchema1(declared, document);
  const mediaType = typeOf(document, declared);
  if (INDEXES.includes(mediaType)) return readIndex(document, mediaType);
  if (MANIFESTS.includes(mediaType)) return readManifest(document, mediaType);
  throw invalidContentFailure(`the manifest is of the unknown type ${mediaType.slice(0, 100)}`);
}

/** A JSON object out of a registry's bytes. Throws RegistryFailure `invalid`. */
export function parseObject(bytes: Uint8Array, what: string): JsonObject {
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    if (isJsonObject(value)) return value;
  } catch (cause) {
    throw invalidContentFailure(`${what} is not valid JSON`, { cause });
  }
  throw invalidContentFailure(`${what} is not a JSON object`);
}

function refuseSchema1(declared: string, { schemaVersion }: JsonObject): void {
  const isOld = declared.startsWith('application/vnd.docker.distribution.manifest.v1');
  if (!isOld && schemaVersion !== 1) return;
  throw invalidContentFailure('the image is in the old format "schema 1", which is not supported', {
    advice: 'Pull it with Docker 25 or older and push it again, or use a newer image.',
  });
}

/** Rejects an ambiguous media type, which could be read as different images (CVE-2021-41190). */
function typeOf(document: JsonObject, declared: string): string {
  const { mediaType: own = '', manifests, config, layers } = document;
  if (typeof own !== 'string')
    throw invalidContentFailure("the manifest's mediaType is not a string");
  const isVague = VAGUE_TYPES.includes(declared);
  if (own !== '' && !isVague && own !== declared) {
    throw invalidContentFailure(
      `the manifest declares the type ${own.slice(0, 100)} but was served as ${declared}`,
    );
  }
  if (manifests !== undefined && (config !== undefined || layers !== undefined)) {
    throw invalidContentFailure('the manifest is both an index and an image');
  }
  if (!isVague) return declared;
  return own || (manifests === undefined ? OCI_MANIFEST : OCI_INDEX);
}

function readIndex(document: JsonObject, mediaType: string): ImageIndex {
  const { manifests } = document;
  if (!Array.isArray(manifests)) throw invalidContentFailure('the index has no list of manifests');
  return {
    kind: 'index',
    mediaType,
    manifests: manifests.map((entry, index) => ({
      ...readDescriptor(entry, `manifests[${index}]`),
      platform: readPlatform((entry as JsonObject)['platform']),
    })),
  };
}

function readManifest(document: JsonObject, mediaType: string): ImageManifest {
  const { config, layers } = document;
  if (!Array.isArray(layers)) throw invalidContentFailure('the manifest has no list of layers');
  const image = readDescriptor(config, 'config');
  if (!IMAGE_CONFIGS.includes(image.mediaType)) {
    throw invalidContentFailure(
      `this is not a container image but ${image.mediaType.slice(0, 100)}`,
      {
        advice: 'Registries also store charts, signatures and other artifacts; check the name.',
      },
    );
  }
  return {
    kind: 'manifest',
    mediaType,
    config: image,
    layers: layers.map((layer, index) => readDescriptor(layer, `layers[${index}]`)),
  };
}

function readDescriptor(value: unknown, where: string): Descriptor {
  if (!isJsonObject(value)) throw invalidContentFailure(`the manifest's ${where} is not an object`);
  const { mediaType = '', digest, size, urls } = value;
  if (!isDigest(digest))
    throw invalidContentFailure(`the manifest's ${where} has no digest that can be checked`);
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0) {
    throw invalidContentFailure(`the manifest's ${where} has no valid size`);
  }
  return {
    mediaType: typeof mediaType === 'string' ? mediaType : '',
    digest,
    size,
    urls: Array.isArray(urls) ? urls.filter((url) => typeof url === 'string') : [],
  };
}

/** Undefined if the entry specifies no platform. */
export function readPlatform(value: unknown): Platform | undefined {
  if (!isJsonObject(value)) return undefined;
  const { os, architecture, variant } = value;
  if (typeof os !== 'string' || typeof architecture !== 'string') return undefined;
  if (os === '' || architecture === '') return undefined;
  return { os, architecture, ...(typeof variant === 'string' && variant ? { variant } : {}) };
}

export const isIndex = ({ mediaType }: Descriptor) => INDEXES.includes(mediaType);

/**
 * Chooses the best manifest of an index for `machine`. Entries without a platform come last,
 * because only their config shows it. Throws RegistryFailure `invalid` with the available
 * platforms.
 */
export function chooseManifest(index: ImageIndex, machine: Platform): IndexEntry {
  // Attestations have the platform `unknown/unknown`.
  const images = index.manifests.filter(({ platform }) => platform?.os !== 'unknown');
  const best = choosePlatform(
    images.filter((entry) => !isIndex(entry)),
    machine,
  );
  if (best) return best;
  throw wrongPlatform(
    machine,
    images.flatMap(({ platform }) => platform ?? []),
  );
}

export function wrongPlatform(machine: Platform, offered: readonly Platform[]) {
  const names = [...new Set(offered.map(formatPlatform))];
  const list = names.length === 0 ? 'none' : names.slice(0, 20).join(', ');
  return invalidContentFailure(
    `the image is not available for ${formatPlatform(machine)}, only for: ${list}`,
    {
      advice: 'Use another tag or image that is built for this machine.',
    },
  );
}
