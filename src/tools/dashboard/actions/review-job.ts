// Passes the commands of a button through the reviews of `apply`, `scale`, `delete` and
// `restore`.
import { parseOneObject } from '../../../core/api/meta/object-arguments.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isLoss, type Concern } from '../../../core/base/pure/concern.ts';
import { concernText } from '../../../core/base/pure/warning.ts';
import { namesResource } from '../../../core/client/object-words.ts';
import {
  restartPatch,
  resumePatch,
  withPatch,
  type SetPatch,
} from '../../../statefulset/rollout/plan/rollout-changes.ts';
import { reviewChange, reviewScaling } from '../../apply/review-change.ts';
import { textWithObject } from '../../apply/review.ts';
import type { DataReview } from '../../objects/review-data.ts';
import { reviewDeletion } from '../../objects/review-deletion.ts';
import type { ActionPreview } from '../action-protocol.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { refOf } from '../cluster/workloads.ts';
import type { ActionTools } from './action-tools.ts';
import { captureCommands, type CaptureOptions } from './capture-commands.ts';
import type { ActionJob, Invocation } from './job.ts';
import { reviewManifests } from './review-manifests.ts';
import { undoOfSet } from './undo-job.ts';

type JobReview = Pick<ActionPreview, 'losses' | 'warnings' | 'doubts' | 'plan'> & {
  readonly refusal?: string;
};

export interface Watching {
  /** Ends a dry run. */
  readonly signal: AbortSignal;
  /** Gets the warnings so far, because a dry run may wait, as for a rollout to end. */
  readonly onWarnings?: (warnings: readonly string[]) => void;
}

/** Changes nothing. */
export async function reviewJob(
  job: ActionJob,
  tools: ActionTools,
  watching: Watching,
): Promise<JobReview> {
  const { commands, warnings = [] } = job;
  const [first] = commands;
  if (/^(restore|expand)$/.test(first?.args[0] ?? ''))
    return await dryRun(commands, tools, watching);
  if (first?.args[0] === 'apply') {
    const { review, refusals } = await reviewManifests(first.stdin ?? '', tools);
    const refusal = refusals.length > 0 && { refusal: refusals.join('\n') };
    return { ...textsOf(review.concerns, textWithObject), ...refusal };
  }
  const reviews = await Promise.all(commands.map((command) => reviewCommand(command, tools)));
  const texts = reviews.map((review) => textsOf(review?.concerns ?? [], concernText));
  return {
    losses: texts.flatMap(({ losses }) => losses),
    warnings: [
      ...warnings,
      ...texts.flatMap((own, at) => [...own.warnings, ...keptText(reviews[at])]),
    ],
  };
}

const textsOf = (concerns: readonly Concern[], textOf: (concern: Concern) => string) => ({
  losses: concerns.filter(isLoss).map(textOf),
  warnings: concerns.filter((concern) => !isLoss(concern)).map(textOf),
});

/** The command's own preview, with the questions that it would ask. */
async function dryRun(
  commands: readonly Invocation[],
  { programs }: ActionTools,
  watching: Watching,
): Promise<JobReview> {
  const asked = { losses: new Set<string>(), doubts: new Set<string>() };
  const options: CaptureOptions = {
    signal: watching.signal,
    onConcerns: (concerns) => watching.onWarnings?.(concerns.map(concernText)),
    confirm(question) {
      for (const part of ['losses', 'doubts'] as const)
        for (const text of question[part]) asked[part].add(text);
      return true;
    },
  };
  const dryRuns = commands.map((command) => ({ ...command, args: [...command.args, '--dry-run'] }));
  const { stdout, concerns, failure } = await captureCommands(programs, dryRuns, options);
  const warnings = concerns.map(concernText);
  if (failure !== undefined) return { losses: [], refusal: failure, warnings };
  return { losses: [...asked.losses], doubts: [...asked.doubts], warnings, plan: stdout };
}

function keptText(review: DataReview | undefined): string[] {
  const names = (review?.kept ?? []).map(({ metadata: { name }, context }) =>
    context ? `${name} in cluster ${context}` : name,
  );
  return names.length > 0 ? [`These PVCs are retained: ${names.join(', ')}.`] : [];
}

/** Undefined for a command that changes no workload and deletes nothing. */
async function reviewCommand(
  command: Invocation,
  { state, cluster, write }: ActionTools,
): Promise<DataReview | undefined> {
  const [verb] = command.args;
  const objects = command.request ? [command.request.object] : objectsOf(command, state);
  const [live] = objects;
  const options = { clock: state.clock, writeStep: write };
  if (!live) return undefined;
  if (verb === 'delete') return reviewDeletion(cluster, objects, { orphans: false });
  const { spec } = live as AnySet;
  if (!spec?.template && !command.request?.patch) return undefined;
  if (verb === 'scale') {
    const from = spec?.replicas ?? 1;
    const to = Number(optionOf(command, '--replicas'));
    return reviewScaling(cluster, [{ object: live, from, to }], options);
  }
  const patch = command.request?.patch ?? command.effect ?? patchOf(command, live, state);
  return patch && reviewChange(cluster, { live, wanted: withPatch(live, patch) }, options);
}

function optionOf({ args }: Invocation, name: string): string | undefined {
  const joined = args.find((word) => word.startsWith(`${name}=`));
  return (
    joined?.slice(name.length + 1) ??
    (args.includes(name) ? args[args.indexOf(name) + 1] : undefined)
  );
}

/** The objects that the command names as `KIND/NAME`. */
function objectsOf(command: Invocation, { cache }: ClusterState): KubernetesObject[] {
  const namespace = optionOf(command, '-n') ?? '';
  return command.args.flatMap((word) => {
    const { type = '', name = '' } = parseOneObject(word) ?? {};
    const { kind } =
      cache.all.find(({ resource }) => namesResource(resource, type))?.resource ?? {};
    return (kind && cache.find({ kind, namespace, name })) || [];
  });
}

function patchOf(
  command: Invocation,
  live: KubernetesObject,
  state: ClusterState,
): SetPatch | undefined {
  const [verb, action] = command.args;
  if (verb === 'patch') {
    const type = optionOf(command, '--type') === 'json' ? 'json' : 'merge';
    return { type, body: JSON.parse(optionOf(command, '-p') ?? '{}') as object };
  }
  if (verb !== 'rollout' || !/^(undo|restart|resume)$/.test(action ?? '')) return undefined;
  const workload = state.workload(refOf(live));
  if (workload?.set && action === 'resume') return resumePatch(workload.set);
  const number = Number(optionOf(command, '--to-revision')) || undefined;
  // For other kinds, it matters only that their pods are replaced.
  return workload?.set && action === 'undo'
    ? undoOfSet(workload, number).patch
    : restartPatch('review');
}
