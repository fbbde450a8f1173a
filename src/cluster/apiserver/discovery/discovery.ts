// Answers the discovery paths /api, /apis, /apis/<group>, /api/v1 and /apis/<group>/<version>.
// All documents derive from the table of resources and are built when first asked for.
import { createHash } from 'node:crypto';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import type { RemoteVersion } from '../aggregation/remote-discovery.ts';
import { resourceNotServed } from '../request-info.ts';
import { negotiate, parseAccept, type AcceptClause, type RouteClass } from '../wire/negotiation.ts';
import { AGGREGATED_TYPE, aggregatedDocument } from './aggregated.ts';
import { servedGroups, type ServedGroup } from './group-versions.ts';
import {
  apiVersionsDocument,
  groupDocument,
  groupListDocument,
  resourceListDocument,
} from './plain.ts';

export interface DiscoveryDocument {
  readonly contentType: string;
  readonly body: Buffer;
  /** Quoted hash of the body (API-210). */
  readonly etag: string;
  /** True if the client prefers YAML, to which the JSON body must then be converted. */
  readonly wantsYaml?: boolean;
}

export interface Discovery {
  /** True when `group` (the empty string: core) is served. */
  hasGroup(group: string): boolean;
  /** The paths of all group and version documents. */
  paths(): string[];
  /**
   * The document at a discovery path in the format that `accept` asks for; undefined when the path
   * belongs to no discovery document. Throws 404 for unknown versions, 406 for unknown formats.
   */
  document(
    path: string,
    request: { accept: string | undefined; host: string },
  ): DiscoveryDocument | undefined;
}

/** A body with its hash. */
export function hashedDocument(contentType: string, text: string): DiscoveryDocument {
  const body = Buffer.from(text);
  const etag = `"${createHash('sha256').update(body).digest('hex').toUpperCase()}"`;
  return { contentType, body, etag };
}

const encode = (contentType: string, document: object) =>
  hashedDocument(contentType, `${JSON.stringify(document)}\n`);

const NO_REMOTES: readonly RemoteVersion[] = [];

interface DiscoveryForm {
  readonly isAggregated: boolean;
  readonly wantsYaml: boolean;
}

function plainForm(accept: string | undefined, route: RouteClass): DiscoveryForm {
  const { format } = negotiate(accept, { route });
  return { isAggregated: false, wantsYaml: format === 'yaml' };
}

/**
 * Chooses aggregated v2 if the client accepts it at any priority (API-203), and otherwise the plain
 * document. Throws 406 if it accepts neither.
 */
function formOf(accept: string | undefined, route: RouteClass): DiscoveryForm {
  const isAggregated = ({ type, parameters }: AcceptClause) =>
    ['application/json', 'application/yaml', 'application/*', '*/*'].includes(type) &&
    parameters.get('g') === 'apidiscovery.k8s.io' &&
    parameters.get('v') === 'v2' &&
    parameters.get('as') === 'APIGroupDiscoveryList';
  const aggregated = parseAccept(accept).find(isAggregated);
  if (!aggregated) return plainForm(accept, route);
  return { isAggregated: true, wantsYaml: aggregated.type === 'application/yaml' };
}

/**
 * Discovery for changing custom and aggregated resources. Both functions must return the identical
 * list while nothing changes.
 */
export function createLiveDiscovery(
  resources: () => readonly ResourceDefinition[],
  remotes: () => readonly RemoteVersion[] = () => NO_REMOTES,
): Discovery {
  let shown: readonly ResourceDefinition[] | undefined;
  let shownRemotes: readonly RemoteVersion[] | undefined;
  let discovery = createDiscovery([]);
  const current = () => {
    const now = resources();
    const remotesNow = remotes();
    if (now !== shown || remotesNow !== shownRemotes) discovery = createDiscovery(now, remotesNow);
    shown = now;
    shownRemotes = remotesNow;
    return discovery;
  };
  return {
    hasGroup: (group) => current().hasGroup(group),
    paths: () => current().paths(),
    document: (path, request) => current().document(path, request),
  };
}

/** API-116: outside the built-in groups, an unknown version is a plain unknown path. */
const isBuiltin = ({ name }: ServedGroup) => builtinResources.some(({ group }) => group === name);

export function createDiscovery(
  resources: readonly ResourceDefinition[],
  remotes: readonly RemoteVersion[] = NO_REMOTES,
): Discovery {
  const groups = servedGroups(resources, remotes);
  const names = new Set(groups.map(({ name }) => name));
  const core: ServedGroup = groups.find(({ name }) => name === '') ?? { name: '', versions: [] };
  const named = groups.filter(({ name }) => name !== '');
  const built = new Map<string, DiscoveryDocument>();
  const once = (key: string, make: () => object, contentType = 'application/json') => {
    const document = built.get(key) ?? encode(contentType, make());
    built.set(key, document);
    return document;
  };
  const versionDocument = (group: ServedGroup, version: string, accept: string | undefined) => {
    const served = group.versions.find((candidate) => candidate.version === version);
    if (!served && isBuiltin(group)) throw resourceNotServed();
    if (!served) return undefined;
    const { wantsYaml } = plainForm(accept, 'document');
    return { ...once(served.groupVersion, () => resourceListDocument(served)), wantsYaml };
  };
  return {
    hasGroup: (group) => names.has(group),
    paths: () =>
      groups.flatMap(({ name, versions }) => {
        const root = name === '' ? '/api' : `/apis/${name}`;
        const own = versions.map(({ version }) => `${root}/${version}`);
        return name === '' ? own : [root, ...own];
      }),
    document(path, { accept, host }) {
      const [root = '', first = '', second = '', ...rest] = path.slice(1).split('/');
      if (root === 'api' && first === '') {
        const { isAggregated, wantsYaml } = formOf(accept, 'document');
        const document = isAggregated
          ? once('api', () => aggregatedDocument([core]), AGGREGATED_TYPE)
          : encode('application/json', apiVersionsDocument(core, host));
        return { ...document, wantsYaml };
      }
      if (root === 'apis' && first === '') {
        const { isAggregated, wantsYaml } = formOf(accept, 'groups');
        const document = isAggregated
          ? once('apis', () => aggregatedDocument(named), AGGREGATED_TYPE)
          : once('/apis', () => groupListDocument(named));
        return { ...document, wantsYaml };
      }
      if (root === 'api' && second === '') return versionDocument(core, first, accept);
      if (root !== 'apis' || rest.some((segment) => segment !== '')) return undefined;
      const group = named.find(({ name }) => name === first);
      if (!group) return undefined;
      if (second === '') {
        const { wantsYaml } = plainForm(accept, 'groups');
        return { ...once(`/apis/${first}`, () => groupDocument(group)), wantsYaml };
      }
      return versionDocument(group, second, accept);
    },
  };
}
