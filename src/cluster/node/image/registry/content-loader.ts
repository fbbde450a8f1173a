// Loads manifests and image configurations, and verifies their digests.
import { digestOf, isContentOf, isDigest } from '../digest.ts';
import { MANIFEST_TYPES } from './manifest.ts';
import { invalidContentFailure } from './registry-failure.ts';
import type { LoadedReply, Session } from './session.ts';

export interface LoadedContent {
  readonly digest: string;
  readonly bytes: Uint8Array;
  /** The type that the registry declared; undefined for local content. */
  readonly contentType: string | undefined;
}

export interface ContentLoader {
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
  /**
   * Looks up local manifests and configurations by digest. Pulling a present image then transfers
   * nothing, and does not count against Docker Hub's limits.
   */
  readonly known?: ((digest: string) => Promise<Uint8Array | undefined>) | undefined;
}

/** The size limit of a manifest, as in containerd. Real manifests have a few KiB. */
const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;
const CONFIG_BYTES_MAX = 8 * 1024 * 1024;

/** After these statuses of a HEAD request, a GET fetches the error's text. */
const UNEXPLAINED = [400, 401, 403, 404, 405, 501];

/** All methods throw RegistryFailure. */
export function createContentLoader(
  session: Session,
  { signal, known }: ContentLoaderOptions,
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

  /** Local content is verified too, because it may be corrupt. */
  const fromHere = async (digest: string) => {
    const bytes = await known?.(digest);
    return bytes && isContentOf(bytes, digest) ? bytes : undefined;
  };

  const byDigest = async (path: string, digest: string): Promise<LoadedContent> => {
    const own = await fromHere(digest);
    if (own) return { digest, bytes: own, contentType: undefined };
    const { bytes, headers } = await load(`${path}/${digest}`);
    if (!isContentOf(bytes, digest))
      throw invalidContentFailure(`${host} sent content that does not match ${digest}`);
    return { digest, bytes, contentType: text(headers['content-type']) };
  };

  /** Resolves a name with HEAD, which does not count against Docker Hub's limits. */
  const peek = async (name: string): Promise<LoadedContent | undefined> => {
    const { statusCode, headers } = await load(`manifests/${name}`, 'HEAD');
    const digest = isPinned(name) ? name : headers['docker-content-digest'];
    if (statusCode !== 200 || !isDigest(digest)) return undefined;
    const bytes = await fromHere(digest);
    return bytes && { digest, bytes, contentType: text(headers['content-type']) };
  };

  return {
    replies,
    async named(name) {
      const own = known ? await peek(name) : undefined;
      if (own) return own;
      if (isPinned(name)) return byDigest('manifests', name);
      const { bytes, headers } = await load(`manifests/${name}`);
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

function isPinned(name: string): boolean {
  return isDigest(name);
}

function text(header: string | string[] | undefined): string | undefined {
  return Array.isArray(header) ? header[0] : header;
}
