// Renders both versions of one application.
import type { KubernetesObject } from '../../api/meta/object.ts';
import { OrdinalError } from '../../base/errors.ts';
import { withoutLogin } from '../../catalog/plan/hide-secrets.ts';
import type { RenderedApplication } from '../../lint/plan/repository/rendered-application.ts';
import { renderCharts } from '../application/lint-sources.ts';
import { isRelease, type Output, type Release } from './application.ts';
import { asFailure } from './deployment.ts';
import { gapOf } from './gaps.ts';
import { hasFailed } from './node.ts';
import { sidesOf, type Pair } from './pair-applications.ts';
import type { Revision } from './revision.ts';

export type Rendered = Pick<
  RenderedApplication,
  'objects' | 'repeated' | 'chart' | 'unknown' | 'variables' | 'shadowed' | 'failure' | 'gap'
>;

type Result = Output | Release | OrdinalError | undefined;
type Renders = Awaited<ReturnType<typeof renderCharts>>['renders'];

/** The first lines name the cause. Helm may go on with the whole template. */
const REASON_LENGTH_MAX = 600;

export async function renderPair(pair: Pair, revision: Revision, { isJudged = true }) {
  const [previous, current] = await Promise.all([pair.previous?.render(), pair.current?.render()]);
  const error = [current, previous].find((one) => one instanceof OrdinalError);
  const parts = isJudged && error && (await ownParts(pair, failed(error, revision).failure));
  if (parts) return parts;
  const [old, next] = [releaseIn(previous), releaseIn(current)];
  const isUpgrade =
    old &&
    next &&
    old.source.release === next.source.release &&
    old.source.namespace === next.source.namespace;
  // If that fails, each version alone shows which of them is at fault.
  const upgrade = isUpgrade
    ? await renderUpgrade(old, next, revision).catch(() => undefined)
    : undefined;
  const gap = gapOf(pair, revision);
  if (upgrade) return { ...upgrade, current: { ...upgrade.current, gap } };
  const [before, after] = await Promise.all([alone(previous, revision), alone(current, revision)]);
  const hasSecret = isJudged && after?.objects.some(({ kind }) => kind === 'Secret');
  const again = hasSecret
    ? await pair.current?.application.renderAgain?.({ isRepeat: true })
    : undefined;
  return {
    previous: before,
    current: after && { ...after, ...(again && { repeated: again.objects }), gap },
  };
}

/** A chart that cannot be downloaded does not hide the manifests beside it. */
async function ownParts(pair: Pair, gap: string | undefined) {
  const part = async (node: Pair['current']): Promise<Rendered | undefined> => {
    const output = await node?.application
      .renderAgain?.({ isPartial: true })
      .catch(() => undefined);
    return output && { objects: output.objects, gap };
  };
  const [previous, current] = await Promise.all([part(pair.previous), part(pair.current)]);
  const isComplete = !previous === !pair.previous && !current === !pair.current;
  const hasObjects = [previous, current].some((one) => one?.objects.length);
  // If only one version of a branch fails, its children are known for only one.
  const isUneven =
    sidesOf(pair).some(({ isBranch }) => isBranch) && !sidesOf(pair).every(hasFailed);
  return isComplete && hasObjects && !isUneven ? { previous, current } : undefined;
}

const releaseIn = (result: Result) =>
  result && !(result instanceof OrdinalError) && isRelease(result) ? result : undefined;

async function alone(result: Result, revision: Revision): Promise<Rendered | undefined> {
  if (result instanceof OrdinalError) return failed(result, revision);
  if (!result || !isRelease(result)) return result;
  try {
    const { renders } = await renderCharts({ current: result.source }, revision.workspace);
    return await rendered(result, renders);
  } catch (error) {
    return failed(asFailure(error, revision), revision);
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

async function rendered(release: Release, renders: Renders): Promise<Rendered> {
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

export function failed({ message }: OrdinalError, { workspace }: Revision): Rendered {
  const text = withoutLogin(message)
    .replaceAll(workspace.folder, '')
    .replaceAll(/\/(render|values)-\w{6}\//g, '')
    .replace('--chart needs helm', 'it needs helm')
    .replaceAll(/\s+/g, ' ');
  const failure = text.length > REASON_LENGTH_MAX ? `${text.slice(0, REASON_LENGTH_MAX)}…` : text;
  return { objects: [], failure };
}
