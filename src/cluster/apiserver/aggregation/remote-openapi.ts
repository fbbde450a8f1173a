// Asks extension API servers for the URLs of their OpenAPI documents, which are then proxied.
import { groupVersion } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { RemoteApis } from './remote-apis.ts';
import type { RemoteClient } from './remote-client.ts';
import { fetchRemoteDocument } from './remote-discovery.ts';

/**
 * The document URLs, keyed by `apis/<group>/<version>`. A value is undefined if the group version
 * currently has no document.
 */
export type RemoteOpenApiUrls = ReadonlyMap<string, { serverRelativeURL: string } | undefined>;

/** Asks all servers at once. Never throws. */
export async function fetchRemoteOpenApiUrls(options: {
  readonly apis: RemoteApis;
  readonly client: RemoteClient;
  readonly clock: Clock;
}): Promise<RemoteOpenApiUrls> {
  const entries = options.apis.list().map(async (api) => {
    const path = `apis/${groupVersion(api)}`;
    const index = api.isAvailable
      ? await fetchRemoteDocument(options, api, '/openapi/v3').catch(() => undefined)
      : undefined;
    const { paths } = Object(index) as { paths?: Record<string, { serverRelativeURL?: string }> };
    const url = paths?.[path]?.serverRelativeURL ?? '';
    // Accept only this group version's own URL, because clients trust the document there to
    // describe the group version.
    const isOwn = url.split('?')[0] === `/openapi/v3/${path}`;
    return [path, isOwn ? { serverRelativeURL: url } : undefined] as const;
  });
  return new Map(await Promise.all(entries));
}
