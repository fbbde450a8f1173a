// Renders the versions of an application and judges them. No cluster is involved.
import { setTimeout as sleep } from 'node:timers/promises';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ObjectLintResult } from '../lint-objects.ts';
import type { Acceptance, Finding } from '../plan/finding.ts';
import type { RenderedVersions } from '../plan/renders.ts';
import { adviseValues } from './advise-values.ts';
import type { ChartSource, ProcessContextWithFolder } from './application-source.ts';
import { readChartFiles } from './chart-files.ts';
import { modelClusterReader } from './cluster-reader.ts';
import { crdsInUse, crdsOf, renderRelease, type RenderedRelease } from './render-release.ts';
import { renderSource } from './render-source.ts';
import type { ApplicationSources } from './resolve-sources.ts';
import { unreadValuesOf } from './unread-values.ts';
import { valuePathsOf } from './value-paths.ts';

export interface LintResult extends ObjectLintResult {
  /** For charts: the new version as the upgrade renders it, and the installed one. */
  readonly releases?: readonly RenderedRelease[];
  readonly usesPlainHttp?: boolean | undefined;
  /** The options of `helm upgrade` for the post-renderer that was applied. */
  readonly postRenderer?: readonly string[] | undefined;
  /** The revision of the installed release, if it is known. */
  readonly revision?: number;
}

/** Loading the rules takes as long as rendering a small chart, so both run concurrently. */
const loadRules = () => import('../lint-objects.ts');

/** `writeFindings` makes a report of the result. */
export async function lintSources(
  sources: ApplicationSources,
  tools: ProcessContextWithFolder,
  accepted: readonly Acceptance[] = [],
): Promise<LintResult> {
  const source = sources.current;
  if (source.kind === 'chart') {
    const { renders, releases } = await renderCharts({ ...sources, current: source }, tools);
    const judgement = await lintChart(renders, { source, tools, accepted });
    return { ...judgement, releases, usesPlainHttp: source.usesPlainHttp };
  }
  const current = await renderSource(source, tools);
  const previous = sources.previous && (await renderSource(sources.previous, tools));
  return (await loadRules()).lintObjects({ current, previous }, accepted);
}

function chartOf(source: ChartSource) {
  const files = readChartFiles(source.chart);
  const crds = crdsOf(files);
  return { source, files, crds, definitions: crds.map(({ object }) => object) };
}

type Chart = ReturnType<typeof chartOf>;

/**
 * The render options for an installation. The cluster already has the CRDs, because Helm installs
 * `crds/` before it renders.
 */
const installation = ({ source, definitions }: Chart) => ({
  read: modelClusterReader(source, definitions),
  definitions,
});

/**
 * Runs helm three times: to install the previous version, to upgrade it, and to install the new
 * version, which reveals the generated values. Without a previous version, the chart is upgraded to
 * itself.
 */
export async function renderCharts(
  sources: ApplicationSources & { current: ChartSource },
  tools: ProcessContextWithFolder,
) {
  const next = chartOf(sources.current);
  const old = sources.previous?.kind === 'chart' ? chartOf(sources.previous) : undefined;
  const first = old ?? next;
  const [installed, rules] = await Promise.all([
    renderRelease(first.source, installation(first), tools),
    loadRules(),
  ]);
  const { release, namespace } = next.source;
  const common = { release, namespace, helmVersion: installed.helmVersion };
  const previousCrds = crdsInUse((old ?? next).crds, installed);
  const present = rules.objectsAfterInstallation({
    ...common,
    current: installed.objects,
    crds: previousCrds,
  });
  const read = modelClusterReader(next.source, present, rules.asStored);
  const definitions = [...installed.objects, ...previousCrds, ...next.definitions];
  // Waits a second, so that a name that is built from `now` differs in the upgrade, as it would in
  // a real cluster.
  if (installed.objects.some(hasTimeInName)) await sleep(1000, undefined, { signal: tools.signal });
  const upgrading = renderRelease(next.source, { read, revision: 1, definitions }, tools).catch(
    asValue,
  );
  const similar = upgrading.then(
    (result) => (result instanceof OrdinalError ? undefined : result),
    () => undefined,
  );
  const [upgrade, fresh] = await Promise.all([
    upgrading,
    renderRelease(next.source, { ...installation(next), similar }, tools).catch(asValue),
  ]);
  const latest = upgrade instanceof OrdinalError ? fresh : upgrade;
  if (latest instanceof OrdinalError) throw latest;
  const second = (fresh instanceof OrdinalError ? latest : fresh).objects;
  const renders: RenderedVersions = {
    ...common,
    crds: crdsInUse(next.crds, latest),
    ...(upgrade instanceof OrdinalError
      ? { refusal: typeof upgrade.cause === 'string' ? upgrade.cause : upgrade.message }
      : { upgraded: upgrade.objects }),
    current: old ? second : installed.objects,
    ...(old ? { previous: installed.objects, previousCrds } : { repeated: second }),
    ...(old && {
      unreadValues: unreadValuesOf(old.files, next.files, {
        values: latest.values,
        isShared: sources.sharesValues === true,
      }),
    }),
  };
  return { renders, releases: [latest, installed] };
}

/** A time to the second, as in `data-20250131235959` or `data-1738367999`. */
const hasTimeInName = (object: KubernetesObject) =>
  object.kind !== 'Job' && /(?<!\d)(20\d\d(-?\d\d){5}|1\d{9})(?!\d)/.test(nameOf(object));

/** Returns the error as a value, because one successful render of the new version is enough. */
function asValue(error: unknown): OrdinalError {
  if (error instanceof OrdinalError) return error;
  throw error;
}

interface ChartContext {
  readonly source: ChartSource;
  readonly tools: ProcessContextWithFolder;
  readonly accepted?: readonly Acceptance[] | undefined;
}

/** As `lintObjects`, but it asks the chart how to pin a password that would change. */
export async function lintChart(
  renders: RenderedVersions,
  { source, tools, accepted }: ChartContext,
) {
  const { lintObjects } = await loadRules();
  const judgement = lintObjects(renders, accepted);
  const needsPin = ({ rule, severity, accepted: reason }: Finding) =>
    rule === 'secret-regenerated' && severity === 'error' && reason === undefined;
  if (!judgement.findings.some(needsPin)) return await adviseValues(judgement, source, tools);
  const valuePaths = await valuePathsOf(source, tools);
  return await adviseValues(lintObjects({ ...renders, valuePaths }, accepted), source, tools);
}
