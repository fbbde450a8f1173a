// Two fake clusters, of which the first has the Helm release `shop`: a Deployment with a PVC and a
// Secret of the user, a CronJob, and an Ingress.
import { gzipSync } from 'node:zlib';
import { defineBuiltinResource } from '../../src/core/api/define-resource.ts';
import { HELM_RELEASE_NAME, HELM_RELEASE_NAMESPACE } from '../../src/core/api/meta/helm-release.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import {
  cronJobs,
  daemonSets,
  horizontalPodAutoscalers,
  ingresses,
  jobs,
} from '../../src/core/api/other-resources.ts';
import type { ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import { builtinResources, clusterRoles, configMaps, pods } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { ManualClock } from '../../src/core/base/manual-clock.ts';
import { seededRandom } from '../../src/core/base/random.ts';
import { createClient } from '../../src/core/client/create-client.ts';
import { createFakeApi } from '../../src/core/client/testing/fake-api.ts';
import { discoveryOf } from '../../src/tools/move/group/discovery.fixture.ts';
import type { PodOperations } from '../../src/tools/move/pod-operations.ts';

export const namespace = 'default';
const RENDERED = { [HELM_RELEASE_NAME]: 'shop', [HELM_RELEASE_NAMESPACE]: namespace };

const CUSTOM_KINDS = [
  defineBuiltinResource('kustomize.toolkit.fluxcd.io/v1', ['kustomizations', 'Kustomization']),
  defineBuiltinResource('db.example.com/v1', ['clusters', 'Cluster']),
];
const MORE_KINDS = [daemonSets, horizontalPodAutoscalers, jobs, clusterRoles, configMaps, pods];
const ALL_KINDS = [
  ...CUSTOM_KINDS,
  ...MORE_KINDS,
  ordinalSets,
  cronJobs,
  ingresses,
  ...builtinResources,
] as ResourceDefinition[];

export type Manifest = KubernetesObject & Record<string, unknown>;

/** `more` may have `metadata`, which adds to the name and the namespace. */
export function manifest(
  kind: string,
  name: string,
  { metadata, ...more }: Record<string, unknown> = {},
): Manifest {
  const { group, version, namespaced } = ALL_KINDS.find((one) => one.kind === kind)!;
  const apiVersion = [group, version].filter(Boolean).join('/');
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespaced && { namespace }), ...(metadata as object) },
    ...more,
  };
}

export const rendered = (object: Manifest): Manifest => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...RENDERED } },
});

export const podSpec = (claimName: string | undefined, image = 'app:1') => ({
  containers: [{ name: 'main', image, envFrom: [{ secretRef: { name: 'admin' } }] }],
  volumes: claimName ? [{ name: 'data', persistentVolumeClaim: { claimName } }] : [],
});

export function workload(kind: string, name: string, claim?: string, spec: object = {}): Manifest {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: podSpec(claim) };
  const own =
    kind === 'CronJob'
      ? { schedule: '@daily', jobTemplate: { spec: { template } } }
      : { selector: { matchLabels: labels }, template };
  return manifest(kind, name, { spec: { ...own, ...spec } });
}

export function claim(
  name: string,
  volumeName: string | undefined,
  more: { metadata?: object; spec?: object } = {},
): Manifest {
  const spec = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
    volumeName,
    ...more.spec,
  };
  const status = { phase: volumeName ? 'Bound' : 'Pending' };
  return manifest('PersistentVolumeClaim', name, { metadata: more.metadata, spec, status });
}

export const SHOP = {
  claim: rendered(claim('files', 'pv-a')),
  web: rendered(workload('Deployment', 'web', 'files')),
  tidy: rendered(workload('CronJob', 'tidy', 'files')),
  ingress: rendered(manifest('Ingress', 'web', { spec: {} })),
  secret: manifest('Secret', 'admin'),
};

/** What Helm stores for the objects that have its annotations. */
function recordOf(objects: readonly Manifest[], values: object): Manifest {
  const text = objects
    .filter(({ metadata }) => metadata.annotations?.[HELM_RELEASE_NAME])
    .map(
      ({ apiVersion, kind, metadata, spec }) =>
        `kind: ${kind}\napiVersion: ${apiVersion}\nmetadata: ${JSON.stringify(metadata)}\nspec: ${JSON.stringify(spec)}`,
    )
    .join('\n---\n');
  const release = btoa(
    gzipSync(JSON.stringify({ manifest: text, chart: { values } })).toString('base64'),
  );
  const labels = { owner: 'helm', name: 'shop', version: '1', status: 'deployed' };
  return manifest('Secret', 'sh.helm.release.v1.shop.v1', {
    metadata: { labels },
    data: { release },
  });
}

function siteOf(name: string, seed: number, kinds: readonly object[]) {
  const api = createFakeApi({
    clock: new ManualClock(),
    random: seededRandom(seed),
    resources: ALL_KINDS,
  });
  const discovery = discoveryOf([...MORE_KINDS, ...kinds]);
  const writes: string[] = [];
  const request: typeof api.transport.request = async (asked) => {
    if (asked.query?.['dryRun']) return asked.body as never;
    if (asked.method !== 'GET' && !asked.path.includes('/leases')) writes.push(asked.path);
    return discovery.get(asked.path) ?? (await api.transport.request(asked));
  };
  const client = createClient({ ...api.transport, request });
  const apiOf = (kind: string) => client.resource(ALL_KINDS.find((one) => one.kind === kind)!);
  const add = async (object: Manifest) => {
    const created = await apiOf(object.kind).create(object);
    return object['status']
      ? await apiOf(object.kind).updateStatus({ ...created, status: object['status'] } as Manifest)
      : created;
  };
  return { name, client, commandOptions: ['--context', name], writes, add, apiOf };
}

export interface Release {
  /** The objects of the first cluster, where they differ from `SHOP`. */
  readonly source?: Readonly<Record<string, Manifest | undefined>>;
  readonly target?: readonly Manifest[];
  readonly targetKinds?: readonly object[];
  readonly values?: object;
  readonly isAtOnce?: boolean | undefined;
}

export async function twoClusters({
  source,
  target = [],
  targetKinds = CUSTOM_KINDS,
  values = {},
  ...pace
}: Release = {}) {
  const [from, to] = [siteOf('a', 1, CUSTOM_KINDS), siteOf('b', 2, targetKinds)];
  const objects = Object.values({ ...SHOP, ...source }).filter((one) => one !== undefined);
  for (const object of [...objects, recordOf(objects, values)]) await from.add(object);
  for (const object of target) await to.add(object);
  for (const { writes } of [from, to]) writes.length = 0;
  const operations = { checkAdmission: async () => {} } as unknown as PodOperations;
  const warnings: string[] = [];
  const options = {
    operationsOf: () => operations,
    clock: systemClock,
    mover: 'test',
    isAtOnce: true as boolean | undefined,
    warn: (text: string) => void warnings.push(text),
    ...pace,
  };
  const request = {
    from,
    to,
    name: { kind: 'Helm release', namespace, name: 'shop' },
    isBack: false,
  };
  return { from, to, request, options, warnings };
}
