// Passes the commands of a button through the reviews of `apply`, `scale` and `delete`.
import { namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { namesResource } from '../../../core/client/object-words.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import {
  revisionHistoryOf,
  previousRevision,
  restartPatch,
  resumePatch,
  undoPatch,
  withPatch,
  type SetPatch,
} from '../../../statefulset/rollout/plan/rollout-changes.ts';
import { reviewChange, reviewScaling } from '../../apply/review-change.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { DataReview } from '../../objects/review-data.ts';
import { reviewDeletion } from '../../objects/review-deletion.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { asSet } from '../cluster/workloads.ts';
import type { ActionJob, Invocation } from './job.ts';

interface Tools {
  readonly state: ClusterState;
  readonly cluster: OpenCluster;
  readonly write: WriteStep;
}

export interface JobReview {
  /** What the user has to confirm. */
  readonly losses: readonly string[];
  readonly warnings: readonly string[];
}

export async function reviewJob({ commands }: ActionJob, tools: Tools): Promise<JobReview> {
  const reviews = await Promise.all(commands.map((command) => reviewCommand(command, tools)));
  return {
    losses: reviews.flatMap((review) => review?.risks ?? []),
    warnings: reviews.flatMap((review) => [...(review?.warnings ?? []), ...keptText(review)]),
  };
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
  { state, cluster, write }: Tools,
): Promise<(DataReview & { warnings?: readonly string[] }) | undefined> {
  const [verb] = command.args;
  const objects = command.request ? [command.request.object] : objectsOf(command, state);
  const [live] = objects;
  const options = { clock: state.clock, writeStep: write };
  if (!live) return undefined;
  if (verb === 'delete') return reviewDeletion(cluster, objects, { orphans: false });
  const { spec } = live as AnySet;
  if (!spec?.template) return undefined;
  if (verb === 'scale') {
    const from = spec.replicas ?? 1;
    const to = Number(optionOf(command, '--replicas'));
    return reviewScaling(cluster, [{ object: live, from, to }], options);
  }
  const patch = command.request?.patch ?? patchOf(command, live, state);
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
    const [type = '', name = ''] = word.split('/');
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
  const set = asSet(live);
  if (set && action === 'resume') return resumePatch(set);
  const history = set
    ? revisionHistoryOf(set, state.cache.kinds.revisions.list(namespaceOf(set)))
    : [];
  const number = optionOf(command, '--to-revision');
  const revision = number
    ? history.find((candidate) => `${candidate.revision}` === number)
    : set && previousRevision(set, history);
  // For other kinds, it matters only that their pods are replaced.
  return set && revision && action === 'undo' ? undoPatch(set, revision) : restartPatch('review');
}
