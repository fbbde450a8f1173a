// `ordinal apply`: checks manifests as `plan` does, and then creates or updates their objects.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { systemClock } from '../../core/base/clock.ts';
import { obtainConsent, type ConsentWording } from '../../core/base/consent.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quoted } from '../../core/base/pure/command.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import type { ManifestFile } from '../../core/user-files/read-manifests.ts';
import { applyObjects } from '../../tools/apply/apply-objects.ts';
import { manifestLineOfProblem } from '../../tools/apply/line-of.ts';
import { findInOtherNamespaces } from '../../tools/apply/refused-manifests.ts';
import {
  inOrderOfApply,
  reviewApply,
  textWithObject,
  type ApplyReview,
} from '../../tools/apply/review.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import { expandCommandsFor } from '../../tools/owners/plan/expand-command.ts';
import { contextText } from '../chosen-cluster.ts';
import { userConfirmation } from '../confirm.ts';
import { forecastOperatorObjects } from '../explain/foresee.ts';
import { printStartMessage } from '../first-line.ts';
import { reachCluster } from '../reach-cluster.ts';
import { warn } from '../until-interrupted.ts';
import { followApply } from './follow-apply.ts';
import { onlyFileOf, readGivenManifests } from './given-manifests.ts';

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
  const files = readGivenManifests(options.filename, options);
  const manifests = inOrderOfApply(files.flatMap(({ objects }) => objects));
  const placeOf: PlaceOf = (manifest, problem) => placeIn(files, manifest, problem);
  const cluster = await reachCluster(options, 'ORD_APPLY_NO_CLUSTER');
  printStartMessage(`applying to ${contextText(cluster)}`);
  if (options.namespace) await assertNamespace(cluster, manifests, placeOf);
  const writeStep = stepWriter(options, onlyFileOf(options.filename));
  const review = await reviewApply(cluster, manifests, {
    clock: systemClock,
    writeStep,
    foresee: forecastOperatorObjects,
  });
  assertAccepted(review, placeOf);
  for (const concern of review.concerns) warn(terminalLine(`warning: ${textWithObject(concern)}`));
  const consent = { allowDataLoss: options.allowDataLoss, confirm: userConfirmation() };
  await obtainConsent(review.concerns, consent, WORDING);
  const change = () =>
    applyObjects(cluster, manifests, {
      placeOf,
      onWarning: (manifest, text) =>
        warn(terminalLine(`warning: ${kindAndNameOf(manifest)}: ${text}`)),
      onApplied: ({ object, outcome }) => say(`${kindAndNameOf(object)} ${outcome}`),
    });
  if (!options.wait) {
    await change();
    return;
  }
  await followApply(change, { cluster, manifests, writeStep, timeoutMs: options.timeout });
}

function placeIn(files: readonly ManifestFile[], manifest: KubernetesObject, problem: string) {
  const { name = '', text = '' } = files.find(({ objects }) => objects.includes(manifest)) ?? {};
  return `${name === '-' ? 'standard input' : name}:${manifestLineOfProblem(text, manifest, problem)}`;
}

async function assertNamespace(
  cluster: OpenCluster,
  manifests: readonly KubernetesObject[],
  placeOf: PlaceOf,
): Promise<void> {
  const [other] = await findInOtherNamespaces(cluster, manifests);
  if (!other) return;
  const message = `${placeOf(other.manifest, '')}: ${other.reason}; nothing was applied`;
  const action = 'omit --namespace, or remove the namespace from the manifest';
  throw new OrdinalError('ORD_APPLY_REFUSED', message, { action });
}

const WORDING: ConsentWording = {
  reasonOf: textWithObject,
  question: () => 'Continue?',
  refusal({ rule }) {
    const [cause, action] =
      rule === 'unchecked'
        ? [
            'it is not known whether data would be lost',
            'correct the cause above, and run the same command again; to apply without the check, add --allow-data-loss',
          ]
        : [
            'data would be lost',
            '`ordinal plan` with the same files shows how to keep it; to accept the loss, add --allow-data-loss',
          ];
    const message = `nothing was applied, because ${cause}`;
    return new OrdinalError('ORD_APPLY_DATA_LOSS', message, { action });
  },
};

function actionFor(refused: ApplyReview['refused']): string {
  const expansions = refused.map(({ manifest, forecast: { fields, immutable = [], namespace } }) =>
    expandCommandsFor(
      { ...manifest, metadata: { ...manifest.metadata, namespace } },
      fields.filter(({ field }) => immutable.includes(field)),
    ),
  );
  if (expansions.every((commands) => commands.length > 0))
    return `first run ${quoted(...expansions.flat())}, and then the same command again`;
  if (refused.some(({ forecast }) => forecast.wayAround?.length))
    return '`ordinal plan` with the same files prints the steps that make this change';
  const stopsStatefulSet = refused.some(
    ({ manifest, reason }) => manifest.kind === 'StatefulSet' && reason.includes('"spec.stopped"'),
  );
  return stopsStatefulSet
    ? 'only an OrdinalSet has that field, so convert the set with `ordinal adopt` first'
    : 'correct that, and run the same command again';
}

function assertAccepted({ refused }: ApplyReview, placeOf: PlaceOf): void {
  if (refused.length === 0) return;
  for (const { manifest, reason, forecast } of refused) {
    const { immutable = [] } = forecast;
    const cause = immutable.length > 0 ? `${immutable.join(', ')} cannot be changed` : reason;
    const place = placeOf(manifest, immutable[0] ?? reason);
    warn(terminalLine(`${place}: ${kindAndNameOf(manifest)}: ${cause}`));
  }
  const action = actionFor(refused);
  const labels = refused.map(({ manifest }) => kindAndNameOf(manifest)).join(', ');
  const message = `nothing was applied, because the cluster would reject ${labels}`;
  throw new OrdinalError('ORD_APPLY_REFUSED', message, { action });
}
