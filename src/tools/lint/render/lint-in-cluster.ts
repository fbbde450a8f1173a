// Applies the rules of lint to a change of what a cluster has, for `ordinal plan`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { lastApplied } from '../../../core/api/meta/patch/last-applied.ts';
import {
  ignoring,
  isForbidden,
  isNotFound,
  isNotFoundOrForbidden,
} from '../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { heldRevisionOf, setWithRunningSpec } from '../../../core/api/ordinal/running-spec.ts';
import { withRunningSpec } from '../../../core/api/ordinal/stopped-objects.ts';
import {
  controllerRevisions,
  persistentVolumeClaims,
  storageClasses,
} from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { KindFinder } from '../../../core/client/kind-finder.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { lintObjects } from '../lint-objects.ts';
import { applicationOf } from '../plan/application.ts';
import type { Acceptance } from '../plan/finding.ts';
import { identityOf } from '../plan/object-names.ts';
import type { RenderedVersions } from '../plan/renders.ts';
import { hasPinnedClaims } from '../plan/rules/pvc-never-bound.ts';
import type { ChartSource, ProcessContextWithFolder } from './application-source.ts';
import { readChartFiles } from './chart-files.ts';
import type { InstalledRelease } from './installed-release.ts';
import { lintChart } from './lint-sources.ts';
import { readNeighbours } from './read-neighbours.ts';
import { crdsInUse, crdsOf, renderRelease, type RenderedRelease } from './render-release.ts';
import { renderSource, withNamespaces } from './render-source.ts';
import { secretTextsOf } from './secret-texts.ts';

type Objects = readonly KubernetesObject[];

interface Setting {
  readonly cluster: OpenCluster;
  readonly accepted: readonly Acceptance[];
}

interface ReleaseSetting extends Setting {
  readonly installed: InstalledRelease;
  /** Completes the rendered objects with what Helm's way of applying them keeps. */
  readonly asApplied: (
    upgrade: RenderedRelease,
  ) => Promise<Record<'previous' | 'upgraded', Objects>>;
}

/** As `kubectl apply` would change the cluster. */
export async function lintApply(manifests: Objects, { cluster, accepted }: Setting) {
  const current = withNamespaces(manifests, cluster.namespace);
  const present = await readPresent(cluster.client, current);
  const previous = present.live.map((object): KubernetesObject => {
    const { apiVersion, kind } = object;
    const metadata = { name: nameOf(object), namespace: namespaceOf(object) };
    return { ...lastApplied(object), apiVersion, kind, metadata };
  });
  // A manifest with only metadata, such as a label, leaves a spec that no apply has written.
  const places = new Map(present.live.map((object, at) => [identityOf(object), at]));
  const withKeptSpec = (manifest: KubernetesObject) => {
    const at = places.get(identityOf(manifest)) ?? -1;
    const live = present.live[at];
    const applied = previous[at];
    const isKept = live && applied && 'spec' in live && !('spec' in applied || 'spec' in manifest);
    return isKept ? { ...manifest, spec: live.spec } : manifest;
  };
  const liveClasses = await readClasses(cluster.client, current);
  const renders = { current: current.map(withKeptSpec), previous, ...present, liveClasses };
  return lintObjects(await withNeighbours(cluster.client, renders), accepted);
}

/** Lints the change of one object that has no manifest. */
export async function lintLiveChange(
  client: Client,
  { live, wanted }: Record<'live' | 'wanted', KubernetesObject>,
) {
  const running = [await asRunning(client, live)];
  const liveClaims = await readClaims(client, running);
  const renders = { current: [wanted], previous: running, live: running, liveClaims };
  return lintObjects(await withNeighbours(client, renders));
}

/** Adds the objects that the change leaves as they are, and on which a database depends. */
async function withNeighbours(
  client: Client,
  renders: RenderedVersions & Record<'previous' | 'live', Objects>,
): Promise<RenderedVersions> {
  const { current, previous, live } = renders;
  const others = await readNeighbours(client, current);
  if (others.length === 0) return renders;
  return {
    ...renders,
    current: [...current, ...others],
    previous: [...previous, ...others],
    live: [...live, ...others],
  };
}

/**
 * Lints the change that `helm upgrade --reset-then-reuse-values` would make to the installed
 * release.
 */
export async function lintRelease(
  chart: ChartSource,
  setting: ReleaseSetting,
  tools: ProcessContextWithFolder,
) {
  const { cluster, accepted, installed } = setting;
  const { revision, lastRevision } = installed;
  const valuesFile = join(tools.folder, 'installed-values.json');
  writeFileSync(valuesFile, JSON.stringify(installed.values), { mode: 0o600 });
  const source = { ...chart, values: [valuesFile, ...chart.values] };
  const folderCrds = crdsOf(readChartFiles(source.chart));
  const definitions = [...installed.objects, ...folderCrds.map(({ object }) => object)];
  const read = (path: string) => readPath(cluster.client, path);
  const [upgrade, withoutCluster] = await Promise.all([
    renderRelease(source, { read, revision: lastRevision, definitions }, tools),
    // This render only detects generated values, and may fail if the chart needs a cluster.
    renderSource(source, tools).catch(() => undefined),
  ]);
  const { helmVersion } = upgrade;
  const { previous, upgraded } = await setting.asApplied(upgrade);
  const crds = crdsInUse(folderCrds, upgrade);
  const all = new Map([...previous, ...upgraded].map((object) => [identityOf(object), object]));
  const present = await readPresent(cluster.client, [...all.values()]);
  // If the user may not read CRDs, an administrator is assumed to have installed them.
  const presentCrds = await readPresent(cluster.client, crds).catch(ignoring(isForbidden));
  const renders = {
    current: withoutCluster ?? upgraded,
    upgraded,
    previous,
    crds,
    live: [...(presentCrds?.live ?? crds), ...present.live],
    liveClaims: present.liveClaims,
    liveClasses: await readClasses(cluster.client, upgraded),
    release: source.release,
    namespace: source.namespace,
    helmVersion,
  };
  const judgement = await lintChart(renders, { source, tools, accepted });
  const result = {
    ...judgement,
    releases: [upgrade],
    revision,
    usesPlainHttp: chart.usesPlainHttp,
  };
  return { result, previous, upgraded, secrets: secretTextsOf(source) };
}

const readPath = (client: Client, path: string) =>
  client.transport.request({ method: 'GET', path }).catch(ignoring(isNotFound));

async function readPresent(client: Client, objects: Objects) {
  const kinds = new KindFinder(client);
  const live: KubernetesObject[] = [];
  for (const object of objects.filter((candidate) => nameOf(candidate) !== '')) {
    const kind = await kinds.find(object);
    const namespace = namespaceOf(object);
    if (!kind) continue;
    const scope = kind.namespaced ? `/namespaces/${encodeURIComponent(namespace)}` : '';
    const path = `${kind.root}${scope}/${kind.name}/${encodeURIComponent(nameOf(object))}`;
    const found = (await readPath(client, path)) as KubernetesObject | undefined;
    if (!found) continue;
    live.push(await asRunning(client, { ...found, metadata: { ...found.metadata, namespace } }));
  }
  return { live, liveClaims: await readClaims(client, objects) };
}

async function readClaims(client: Client, objects: Objects) {
  const namespaces = [...new Set(objects.map(namespaceOf))].filter(Boolean);
  const lists = await Promise.all(
    namespaces.map((namespace) => listAll(client.resource(persistentVolumeClaims), { namespace })),
  ).catch(ignoring(isForbidden));
  return (
    lists && new Map(lists.flatMap(({ items }) => items.map((claim) => [keyOf(claim), claim])))
  );
}

async function readClasses(client: Client, objects: Objects) {
  if (!hasPinnedClaims(applicationOf(objects))) return undefined;
  return (await listAll(client.resource(storageClasses), {}).catch(ignoring(isForbidden)))?.items;
}

/** The members of a stalled or stopped set have an earlier spec than the stored one. */
async function asRunning(client: Client, object: AnySet): Promise<KubernetesObject> {
  const name = object.kind === ordinalSets.kind ? heldRevisionOf(object) : undefined;
  if (name === undefined) return withRunningSpec(object);
  const revision = await client
    .resource(controllerRevisions)
    .get({ namespace: namespaceOf(object), name })
    .catch(ignoring(isNotFoundOrForbidden));
  return setWithRunningSpec(object, { revisions: revision && [revision] });
}
