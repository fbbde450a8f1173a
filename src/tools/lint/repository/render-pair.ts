// Renders both versions of one application.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { withoutLogin } from '../../catalog/plan/hide-secrets.ts';
import type { RenderedApplication } from '../plan/repository/rendered-application.ts';
import { BuildError, HelmMissing } from '../render/application-source.ts';
import { renderCharts } from '../render/lint-sources.ts';
import { isRelease, type RenderOutput, type Release } from './application.ts';
import { asFailure } from './deployment.ts';
import { whyNotExamined } from './gaps.ts';
import { hasFailed } from './node.ts';
import { SIDES, sidesOf, type ApplicationNodePair } from './pair-applications.ts';
import type { Revision } from './revision.ts';

export type RenderResult = Pick<
  RenderedApplication,
  | 'objects'
  | 'repeated'
  | 'chart'
  | 'unknown'
  | 'variables'
  | 'shadowed'
  | 'failure'
  | 'gap'
  | 'isBroken'
  | 'cannotBeBuilt'
>;

type Result = RenderOutput | Release | OrdinalError | undefined;
type Renders = Awaited<ReturnType<typeof renderCharts>>['renders'];

/**
 * The length at which an error is cut off. Its first lines name the cause, and Helm may continue
 * with the whole template.
 */
const REASON_LENGTH_MAX = 600;

export async function renderPair(
  pair: ApplicationNodePair,
  revision: Revision,
  { isJudged = true },
) {
  const [previous, current] = await Promise.all([pair.previous?.render(), pair.current?.render()]);
  const error = [current, previous].find((result) => result instanceof OrdinalError);
  const parts = isJudged && error ? await partsOf(pair, error, revision) : undefined;
  if (parts && isEnough(parts, pair)) return parts;
  const old = releaseIn(previous);
  const next = releaseIn(current);
  const isUpgrade =
    old &&
    next &&
    old.source.release === next.source.release &&
    old.source.namespace === next.source.namespace;
  // If the upgrade cannot be rendered, each version is rendered alone to show which one is at
  // fault.
  const upgrade = isUpgrade
    ? await renderUpgrade(old, next, revision).catch(() => undefined)
    : undefined;
  const gap = whyNotExamined(pair, revision);
  if (upgrade) return { ...upgrade, current: { ...upgrade.current, gap } };
  const [before, after] = await Promise.all([alone(previous, revision), alone(current, revision)]);
  const hasSecret = isJudged && after?.objects.some(({ kind }) => kind === 'Secret');
  const again = hasSecret
    ? await pair.current?.application.renderAgain?.({ isRepeat: true })
    : undefined;
  const whole = after && { ...after, ...(again && { repeated: again.objects }), gap };
  return {
    previous: orBroken(before, parts?.previous, parts?.current),
    current: orBroken(whole, parts?.current, parts?.previous),
  };
}

/**
 * Prefers the error of the partial render if that fails in only this revision, because a fault in
 * the files matters more than a chart that both revisions lack.
 */
const orBroken = (whole?: RenderResult, part?: RenderResult, otherPart?: RenderResult) =>
  whole?.failure && part?.failure && otherPart && !otherPart.failure
    ? { ...part, isBroken: true }
    : whole;

type Parts = Record<(typeof SIDES)[number], RenderResult | undefined>;

/**
 * Renders both versions without downloads, so that a chart that cannot be downloaded does not hide
 * the manifests beside it.
 */
async function partsOf(
  pair: ApplicationNodePair,
  error: OrdinalError,
  revision: Revision,
): Promise<Parts> {
  const gap = failedRenderResult(error, revision).failure;
  const part = async (node: ApplicationNodePair['current']) =>
    await node?.application.renderAgain?.({ isPartial: true }).then(
      ({ objects }): RenderResult => ({ objects, gap }),
      (cause: unknown) => {
        const result = failedRenderResult(asFailure(cause, revision), revision);
        // A failed patch does not prove that the files are broken, because it may target an object
        // of the chart that the partial render omits.
        return result.failure?.includes('patch') ? { ...result, cannotBeBuilt: false } : result;
      },
    );
  const [previous, current] = await Promise.all([part(pair.previous), part(pair.current)]);
  return { previous, current };
}

function isEnough(parts: Parts, pair: ApplicationNodePair): boolean {
  const isComplete = SIDES.every(
    (side) => !pair[side] || (parts[side] && parts[side].failure === undefined),
  );
  const hasObjects = SIDES.some((side) => parts[side]?.objects.length);
  // If a parent application fails in only one revision, its children are known for only one
  // revision and cannot be compared.
  const isUneven =
    sidesOf(pair).some(({ isBranch }) => isBranch) && !sidesOf(pair).every(hasFailed);
  return isComplete && hasObjects && !isUneven;
}

const releaseIn = (result: Result) =>
  result && !(result instanceof OrdinalError) && isRelease(result) ? result : undefined;

async function alone(result: Result, revision: Revision): Promise<RenderResult | undefined> {
  if (result instanceof OrdinalError) return failedRenderResult(result, revision);
  if (!result || !isRelease(result)) return result;
  try {
    const { renders } = await renderCharts({ current: result.source }, revision.workspace);
    return await rendered(result, renders);
  } catch (error) {
    const failure = failedRenderResult(asFailure(error, revision), revision);
    // With unknown values, the failure does not prove that the chart is broken. It may only lack a
    // value that exists in the cluster.
    return result.unknown?.length ? { ...failure, cannotBeBuilt: false } : failure;
  }
}

async function renderUpgrade(old: Release, next: Release, { workspace }: Revision) {
  const { renders } = await renderCharts({ previous: old.source, current: next.source }, workspace);
  const { previous = [], previousCrds, helmVersion } = renders;
  const [before, after] = await Promise.all([
    rendered(old, { current: previous, crds: previousCrds, helmVersion }),
    rendered(next, renders),
  ]);
  return { previous: before, current: after };
}

async function rendered(release: Release, renders: Renders): Promise<RenderResult> {
  const { source, chartName, versioned, valuesSources, unknown, postRender } = release;
  const finish = async (objects: readonly KubernetesObject[] | undefined) =>
    objects && postRender ? await postRender(objects) : objects;
  const [objects = [], repeated, upgraded] = await Promise.all(
    [renders.current, renders.repeated, renders.upgraded].map(finish),
  );
  const { crds, refusal, helmVersion } = renders;
  const names = { release: source.release, namespace: source.namespace, chartName };
  const chart = { ...names, versioned, valuesSources, crds, upgraded, refusal, helmVersion };
  return { objects, repeated, unknown, chart };
}

export function failedRenderResult(error: OrdinalError, { workspace }: Revision): RenderResult {
  // The user of a repository has passed no option for the chart.
  const message =
    error instanceof HelmMissing ? 'it needs helm, which is not on the PATH' : error.message;
  const text = withoutLogin(message)
    .replaceAll(workspace.folder, '')
    .replaceAll(/\/(render|values)-\w{6}\//g, '')
    .replaceAll(/\s+/g, ' ');
  const failure = text.length > REASON_LENGTH_MAX ? `${text.slice(0, REASON_LENGTH_MAX)}…` : text;
  return { objects: [], failure, cannotBeBuilt: error instanceof BuildError };
}
