// Answers Helm's requests for a cluster that exists only as a list of objects.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { valuesOf } from '../plan/credentials.ts';
import type { ChartSource } from './application-source.ts';
import { kindsDefinedBy, servedKindsOf, serverVersionOf, type ServedKind } from './cluster-apis.ts';
import type { ApiReader } from './lookup-server.ts';

/** Adds the defaults and the fields that a cluster sets. */
type Completion = (object: KubernetesObject) => KubernetesObject;

const PATH =
  /^\/(?:api\/(v1)|apis\/([^/]+\/[^/]+))(?:\/namespaces\/([^/]+)(?=\/))?(?:\/([^/]+)(?:\/([^/]+))?)?$/;

export function modelClusterReader(
  source: ChartSource,
  installed: readonly KubernetesObject[],
  complete: Completion = (object) => object,
): ApiReader {
  const served = [...servedKindsOf(source), ...installed.flatMap(kindsDefinedBy)];
  const objects = [...installed, ...basicNamespaces(source, installed)];
  // The kinds of installed objects are added so that `lookup` finds them. They do not count as
  // capabilities, because the installation was rendered without them.
  const kinds = [...served, ...objects.map(guessedKind)];
  const general = new Map<string, unknown>([
    ['/version', serverVersionOf(source)],
    ['/api', { versions: ['v1'] }],
    ['/apis', { groups: groupsOf(served) }],
  ]);
  const answer = (path: string) => {
    const [match, core, grouped, namespace, plural, name] = PATH.exec(path) ?? [];
    if (match === undefined) return general.get(path);
    const apiVersion = core ?? grouped;
    const ofVersion = kinds.filter((servedKind) => servedKind.apiVersion === apiVersion);
    if (plural === undefined)
      return { groupVersion: apiVersion, resources: resourcesOf(ofVersion) };
    const kind = ofVersion.find((servedKind) => servedKind.plural === plural)?.kind;
    const items = objects
      .filter(
        (object) => object.kind === kind && groupOf(object.apiVersion) === groupOf(apiVersion),
      )
      .filter((object) => namespace === undefined || namespaceOf(object) === namespace)
      .filter((object) => name === undefined || nameOf(object) === name)
      .map((object) => withSecretData(complete(object)));
    return name === undefined ? { apiVersion, kind: `${kind}List`, metadata: {}, items } : items[0];
  };
  const groupLists = new Map([
    ['/api', [{ name: '', versions: [{ groupVersion: 'v1', version: 'v1' }] }]],
    ['/apis', groupsOf(served)],
  ]);
  return async (path, accepts) => {
    const groups = accepts?.isAggregated && groupLists.get(path);
    return groups ? aggregated(groups, kinds) : answer(decodeURIComponent(path));
  };
}

/** With all resources in one answer, Helm's discovery takes two requests instead of twenty. */
const aggregated = (groups: ReturnType<typeof groupsOf>, kinds: readonly ServedKind[]) => ({
  apiVersion: 'apidiscovery.k8s.io/v2',
  kind: 'APIGroupDiscoveryList',
  items: groups.map(({ name: group, versions }) => ({
    metadata: { name: group },
    versions: versions.map(({ groupVersion, version }) => ({
      version,
      resources: resourcesOf(kinds.filter((kind) => kind.apiVersion === groupVersion)).map(
        ({ name, kind, namespaced, verbs }) => ({
          resource: name,
          responseKind: { group, version, kind },
          scope: namespaced ? 'Namespaced' : 'Cluster',
          verbs,
        }),
      ),
    })),
  })),
});

const groupOf = (apiVersion = '') => apiVersion.split('/').at(-2) ?? '';

/**
 * The namespaces that always exist. The release's namespace is among them, because Helm stores the
 * release there.
 */
function basicNamespaces({ namespace }: ChartSource, installed: readonly KubernetesObject[]) {
  const own = installed.filter(({ kind }) => kind === 'Namespace').map(nameOf);
  return [...new Set(['default', 'kube-system', namespace])]
    .filter((name) => !own.includes(name))
    .map((name): KubernetesObject => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
}

const guessedKind = (object: KubernetesObject): ServedKind => ({
  apiVersion: object.apiVersion,
  kind: object.kind,
  plural: `${object.kind.toLowerCase()}s`,
  namespaced: namespaceOf(object) !== '',
});

function withSecretData(object: KubernetesObject): KubernetesObject {
  if (object.kind !== 'Secret') return object;
  const data = Object.fromEntries(valuesOf(object));
  return { ...object, data, stringData: undefined } as KubernetesObject;
}

function resourcesOf(kinds: readonly ServedKind[]) {
  const first = new Map(kinds.toReversed().map((kind) => [kind.kind, kind]));
  // Helm takes an API version without resources for a broken one.
  return [...first.values()].map(({ plural, kind, namespaced }) => ({
    name: plural,
    kind: kind || 'Unknown',
    namespaced,
    verbs: ['get', 'list'],
  }));
}

function groupsOf(kinds: readonly ServedKind[]) {
  const groups = new Map<string, { groupVersion: string; version: string }[]>();
  for (const groupVersion of new Set(kinds.map(({ apiVersion }) => apiVersion))) {
    const [name = '', version] = groupVersion.split('/');
    if (version) groups.set(name, [...(groups.get(name) ?? []), { groupVersion, version }]);
  }
  return [...groups].map(([name, versions]) => ({ name, versions }));
}
