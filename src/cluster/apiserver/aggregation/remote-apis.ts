// The group versions that extension API servers answer: those whose APIServices name a Service.
import type { APIService, APIServiceSpec } from '../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { apiServices } from '../../../core/api/other-resources.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import type { Store } from '../../storage/store.ts';
import { cachedDerivation } from '../registry/derived-view.ts';

/** A group version that another server answers for. */
export interface RemoteApi {
  /** The name of the APIService, such as `v1alpha1.wardle.example.com`. */
  readonly name: string;
  readonly group: string;
  readonly version: string;
  readonly spec: APIServiceSpec;
  /** The result of the last availability check. */
  readonly isAvailable: boolean;
  /** True if this server is the fallback while the remote one is unavailable. */
  readonly hasStandIn?: boolean;
}

export interface RemoteApis {
  /** Returns undefined if the group version is served locally. */
  find(path: { group: string; version: string }): RemoteApi | undefined;
  /** Like `find`, for the paths of discovery and OpenAPI documents. */
  findByPath(path: string): RemoteApi | undefined;
  /** Returns the same array until something changes. */
  list(): readonly RemoteApi[];
}

/** These groups are never delegated, because they are needed to repair a broken APIService. */
const OURS: readonly string[] = ['', 'apiregistration.k8s.io'];
const DOCUMENT_PATH = /^\/(?:openapi\/v3\/)?apis\/([^/]+)\/([^/]+)\/?$/;

interface Served {
  readonly list: readonly RemoteApi[];
  readonly byGroupVersion: ReadonlyMap<string, RemoteApi>;
}

export type GroupVersions = readonly { readonly group: string; readonly version: string }[];

function servedBy(services: readonly APIService[], standIns: GroupVersions): Served {
  const list = services.flatMap(({ metadata: { name = '' }, spec, status }): RemoteApi[] => {
    const { group = '', version = '' } = spec ?? {};
    if (!spec?.service || OURS.includes(group)) return [];
    const isAvailable = isConditionTrue(status?.conditions, 'Available');
    const hasStandIn = standIns.some(
      (standIn) => standIn.group === group && standIn.version === version,
    );
    return [{ name, group, version, spec, isAvailable, hasStandIn }];
  });
  const asked = list.filter(({ isAvailable, hasStandIn }) => isAvailable || !hasStandIn);
  return { list, byGroupVersion: new Map(asked.map((api) => [groupVersion(api), api])) };
}

/** Reads the APIServices from the store on first use. */
export function createRemoteApis(store: Store, standIns: GroupVersions = []): RemoteApis {
  const current = cachedDerivation(store, apiServices, (all) => servedBy(all, standIns));
  const find = (path: { group: string; version: string }) => {
    const { byGroupVersion } = current();
    // A fast path: every request calls this, and usually there are no remote APIs.
    return byGroupVersion.size === 0 ? undefined : byGroupVersion.get(groupVersion(path));
  };
  return {
    find,
    findByPath(path) {
      if (current().list.length === 0) return undefined;
      const [, group, version] = DOCUMENT_PATH.exec(path) ?? [];
      return group === undefined || version === undefined ? undefined : find({ group, version });
    },
    list: () => current().list,
  };
}
