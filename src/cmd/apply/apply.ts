// `ordinal apply`: checks manifests as `plan` does, and then creates or updates their objects.
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { StatusError } from '../../core/api/meta/status-error.ts';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { KubeconfigConnection } from '../../core/client/connection/kubeconfig.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import type { ManifestFile } from '../../core/user-files/read-manifests.ts';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { applyObjects } from '../../tools/apply/apply-objects.ts';
import { manifestLineOfProblem } from '../../tools/apply/line-of.ts';
import { inOrderOfApply, reviewApply, type ApplyReview } from '../../tools/apply/review.ts';
import { readServerFacts } from '../../tools/explain/read-facts.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import { readFilesBesideOptions } from '../../tools/lint/render/resolve-sources.ts';
import { forecastOperatorObjects } from '../explain/foresee.ts';
import { warn } from '../until-interrupted.ts';
import { followApply } from './follow-apply.ts';

export interface ApplyCommandOptions extends ClusterOptions {
  readonly filename: readonly string[];
  readonly recursive: boolean;
  readonly allowDataLoss: boolean;
  readonly wait: boolean;
  readonly timeout: number;
}

type PlaceOf = (manifest: KubernetesObject, problem: string) => string;

const say = (line: string) => void process.stdout.write(`${terminalLine(line)}\n`);

export async function apply(options: ApplyCommandOptions): Promise<void> {
  const files = readFilesBesideOptions(options.filename, options);
  const manifests = inOrderOfApply(files.flatMap(({ objects }) => objects));
  if (manifests.length === 0) {
    const action = 'pass files, directories or - (standard input) with -f';
    throw new OrdinalError('ORD_MANIFEST', 'no manifests were found', { action });
  }
  const placeOf: PlaceOf = (manifest, problem) => placeIn(files, manifest, problem);
  assertNamespace(manifests, options.namespace, placeOf);
  const cluster = await connect(options);
  const writeStep = stepWriter(options);
  const review = await reviewApply(cluster, manifests, {
    clock: systemClock,
    writeStep,
    foresee: forecastOperatorObjects,
  });
  assertAccepted(review, placeOf);
  for (const { object, message } of [...review.warnings, ...review.losses]) {
    warn(terminalLine(`warning: ${object}: ${message.replace(/^warning: /, '')}`));
  }
  if (review.losses.length > 0 && !options.allowDataLoss) {
    throw new OrdinalError(
      'ORD_APPLY_DATA_LOSS',
      'nothing was applied, because data would be lost',
      {
        action:
          '`ordinal plan` with the same files shows how to keep it; to accept the loss, add --allow-data-loss',
      },
    );
  }
  const change = () =>
    applyObjects(cluster, manifests, {
      placeOf,
      onApplied: ({ object, outcome }) => say(`${kindAndNameOf(object)} ${outcome}`),
    });
  if (!options.wait) return void (await change());
  await followApply(change, { cluster, manifests, writeStep, timeoutMs: options.timeout });
}

function placeIn(files: readonly ManifestFile[], manifest: KubernetesObject, problem: string) {
  const { name = '', text = '' } = files.find(({ objects }) => objects.includes(manifest)) ?? {};
  return `${name === '-' ? 'standard input' : name}:${manifestLineOfProblem(text, manifest, problem)}`;
}

/** As kubectl does, so that `-n test` never changes an object in another namespace. */
function assertNamespace(
  manifests: readonly KubernetesObject[],
  wanted: string | undefined,
  placeOf: PlaceOf,
): void {
  const other = manifests.find((one) => !['', wanted].includes(namespaceOf(one)));
  if (wanted === undefined || !other) return;
  const message = `${placeOf(other, '')}: ${kindAndNameOf(other)} is in the namespace ${namespaceOf(other)}, not in ${wanted}; nothing was applied`;
  const action = 'omit --namespace, or remove the namespace from the manifest';
  throw new OrdinalError('ORD_APPLY_REFUSED', message, { action });
}

/** Names the cluster before anything is changed in it. */
async function connect(options: ClusterOptions): Promise<OpenCluster> {
  const cluster = openCluster(options);
  const { context, server } = cluster.connection as KubeconfigConnection;
  const name = context === undefined ? server : `context ${context} (${server})`;
  await readServerFacts(cluster.client).catch((cause: unknown) => {
    if (cause instanceof StatusError) throw cause;
    const action =
      'start a local cluster with `ordinal up --detach`, or choose another with --context';
    const message = `cannot reach ${name}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_APPLY_NO_CLUSTER', message, { action, cause });
  });
  say(`applying to ${name}`);
  return cluster;
}

function assertAccepted({ refused }: ApplyReview, placeOf: PlaceOf): void {
  if (refused.length === 0) return;
  for (const { manifest, reason, forecast } of refused) {
    const { immutable = [] } = forecast;
    const cause = immutable.length > 0 ? `${immutable.join(', ')} cannot be changed` : reason;
    const place = placeOf(manifest, immutable[0] ?? reason);
    warn(terminalLine(`${place}: ${kindAndNameOf(manifest)}: ${cause}`));
  }
  const hasSteps = refused.some(({ forecast }) => forecast.wayAround?.length);
  const action = hasSteps
    ? '`ordinal plan` with the same files prints the steps that make this change'
    : 'correct that, and run the same command again';
  const labels = refused.map(({ manifest }) => kindAndNameOf(manifest)).join(', ');
  const message = `nothing was applied, because the cluster would reject ${labels}`;
  throw new OrdinalError('ORD_APPLY_REFUSED', message, { action });
}
