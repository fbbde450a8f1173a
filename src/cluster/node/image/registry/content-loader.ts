// Loads manifests and image configurations, and verifies their digests.
import { digestOf, isContentOf, isDigest } from '../digest.ts';
import { MANIFEST_TYPES } from './manifest.ts';
import { invalidContentFailure } from './registry-failure.ts';
import type { LoadedReply, Session } from './session.ts';

export interface LoadedContent {
  readonly digest: string;
  readonly bytes: Uint8Array;
  /** The type that the registry declared. */
  readonly contentType: string | undefined;
}

export interface ContentLoader {
  /** Asks with HEAD, which does not count against Docker Hub's limits. Undefined if that fails. */
  digestOf(name: string): Promise<string | undefined>;
  /**
   * Resolves a tag or digest. It always asks the registry, because access may have been revoked.
   */
  named(name: string): Promise<LoadedContent>;
  manifest(digest: string): Promise<LoadedContent>;
  config(digest: string): Promise<LoadedContent>;
  /** All answers so far. */
  readonly replies: readonly LoadedReply[];
}

export interface ContentLoaderOptions {
  readonly signal: AbortSignal;
}

/** The size limit of a manifest, as in containerd. Real manifests have a few KiB. */
const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;
const CONFIG_BYTES_MAX = 8 * 1024 * 1024;

/** After these statuses of a HEAD request, a GET fetches the error's text. */
const UNEXPLAINED = [400, 401, 403, 404, 405, 501];

/** All methods throw RegistryFailure. */
export function createContentLoader(
  session: Session,
  { signal }: ContentLoaderOptions,
): ContentLoader {
  const replies: LoadedReply[] = [];
  const { host } = session.endpoint;

  const load = async (path: string, method: 'GET' | 'HEAD' = 'GET') => {
    const isManifest = path.startsWith('manifests/');
    const reply = await session.load({
      path,
      method,
      accepts: method === 'HEAD' ? UNEXPLAINED : [],
      headers: isManifest ? { accept: MANIFEST_TYPES } : {},
      bytesMax: isManifest ? MANIFEST_BYTES_MAX : CONFIG_BYTES_MAX,
      signal,
    });
    replies.push(reply);
    return reply;
  };

  const byDigest = async (path: string, digest: string): Promise<LoadedContent> => {
    const { bytes, headers } = await load(`${path}/${digest}`);
    if (!isContentOf(bytes, digest))
      throw invalidContentFailure(`${host} sent content that does not match ${digest}`);
    return { digest, bytes, contentType: text(headers['content-type']) };
  };

  return {
    replies,
    async digestOf(name) {
      const { statusCode, headers } = await load(`manifests/${name}`, 'HEAD');
      if (statusCode !== 200) return undefined;
      return isDigest(name) ? name : text(headers['docker-content-digest']);
    },
    async named(name) {
      const path = `manifests/${name}`;
      if (isDigest(name)) return byDigest('manifests', name);
      const { bytes, headers } = await load(path);
      const declared = headers['docker-content-digest'];
      if (isDigest(declared) && !isContentOf(bytes, declared)) {
        throw invalidContentFailure(`the manifest from ${host} was modified in transit`);
      }
      return { digest: digestOf(bytes), bytes, contentType: text(headers['content-type']) };
    },
    manifest: (digest) => byDigest('manifests', digest),
    config: (digest) => byDigest('blobs', digest),
  };
}

function text(header: string | string[] | undefined): string | undefined {
  return Array.isArray(header) ? header[0] : header;
}
