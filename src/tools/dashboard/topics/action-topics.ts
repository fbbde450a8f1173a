// The topics that change a cluster, and those that preview such a change.
import type { Service } from '../../../core/api/generated/types.ts';
import {
  nameOf,
  namespaceOf,
  uidOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { lastApplied } from '../../../core/api/meta/patch/last-applied.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { pods } from '../../../core/api/resources.ts';
import { sleep } from '../../../core/base/clock.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { scaleObject } from '../../../core/client/scale-object.ts';
import type { ActionPreview, DashboardAction, RunEvent } from '../action-protocol.ts';
import type { ActionTools } from '../actions/action-tools.ts';
import { jobInCluster, objectOf } from '../actions/job-in-cluster.ts';
import type { ActionJob, DirectRequest, RunOptions } from '../actions/job.ts';
import { PortForwards } from '../actions/port-forwards.ts';
import {
  requiredPermissions,
  PermissionChecker,
  permissionsForAdvice,
  type RequiredPermission,
} from '../actions/required-permissions.ts';
import { reviewJob, type Watching } from '../actions/review-job.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { Ref } from '../protocol.ts';
import { yamlOf } from '../views/revision-views.ts';
import { selectedPods } from '../views/service-rows.ts';
import { sendOnChange, type Channel, type Handlers } from './topic.ts';

/** A dry run is a process, so it waits until the user has stopped typing. */
const DRY_RUN_AFTER_MS = 250;

type Names = 'yaml' | 'refusal' | 'preview' | 'run' | 'forwards';

export function actionTopics(tools: ActionTools): Handlers<Names> {
  const { state, cluster, programs, signal, jobs } = tools;
  const rights = new PermissionChecker({ client: cluster.client, clock: state.clock });
  const forwards = new PortForwards(programs, { signal, onChange: () => state.cache.changed() });
  state.cache.kinds.pods.listen(({ object, isGone }) => {
    if (isGone) forwards.forgetPod(uidOf(object));
  });
  const refusalOf = async (action: DashboardAction) =>
    (action.type === 'break' && !state.cache.server.isOrdinal ? NOT_OURS : undefined) ??
    missingProgram(action, tools) ??
    (await rights.refusal(needsOf(action, tools)));
  return {
    async yaml({ asManifest, ...ref }, channel) {
      await state.cache.synced(channel.signal);
      const object = objectOf(state, ref);
      await channel.send(yamlOf(asManifest ? manifestOf(object) : object));
    },
    refusal: async (action, channel) => channel.send((await refusalOf(action)) ?? null),
    async preview(action, channel) {
      const job = jobInCluster(action, tools);
      if (job.background) await sleep(state.clock, DRY_RUN_AFTER_MS, channel.signal);
      const pending = {
        commands: [],
        note: job.note,
        losses: [],
        refusal: undefined,
        isPending: true,
      };
      const onWarnings = (warnings: readonly string[]) =>
        void channel.send({ ...pending, warnings });
      const preview = await previewOf(job, tools, { signal: channel.signal, onWarnings });
      await channel.send({ ...preview, refusal: (await refusalOf(action)) ?? preview.refusal });
    },
    async run(action, channel) {
      const job = await confirmedJob(action, tools, channel);
      const onOutput = (output: string) => void channel.send({ output });
      if (job.background) {
        const id = jobs.start(job.background, (options) =>
          runJob(job, action, { ...options, tools }),
        );
        return await channel.send({ job: id });
      }
      if (action.type !== 'forward') {
        const onUnconfirmed = (unconfirmed: string[]) => void channel.send({ unconfirmed });
        return await runJob(job, action, { tools, signal, onOutput, onUnconfirmed });
      }
      const target = { ...action.target, port: Number(action.value) };
      for (const command of job.commands)
        onOutput((await forwards.open(target, command, podsBehind(state, target))).url);
    },
    forwards(_, channel) {
      channel.onInput(({ stop }) => forwards.stop(stop));
      return sendOnChange(state, channel, () => forwards.list());
    },
  };
}

async function previewOf(
  job: ActionJob,
  tools: ActionTools,
  watching: Watching,
): Promise<ActionPreview> {
  const { note, diff } = job;
  const commands = job.commands.map((command) => tools.programs.text(command));
  return {
    commands,
    note,
    ...(diff && { diff }),
    refusal: undefined,
    ...(await reviewJob(job, tools, watching)),
  };
}

const notAmong = (confirmed: readonly string[] = [], texts: readonly string[]) =>
  texts.filter((text) => !confirmed.includes(text));

const lossError = (losses: readonly string[]) =>
  new Error(`Nothing was changed, because data could be lost: ${losses.join('. ')}`);

const textOf = ({ commands, note, plan, diff }: NonNullable<DashboardAction['shown']>) =>
  JSON.stringify([commands, note, plan, diff?.from, diff?.to]);

/** The cluster may have changed since the preview, so the job is reviewed again. */
async function confirmedJob(
  action: DashboardAction,
  tools: ActionTools,
  channel: Channel<RunEvent>,
): Promise<ActionJob> {
  const job = jobInCluster(action, tools);
  const preview = await previewOf(job, tools, channel);
  const { losses, doubts = [], refusal } = preview;
  if (refusal !== undefined) throw new Error(refusal);
  const { confirmed, shown = preview } = action;
  const unconfirmed = notAmong(confirmed, losses);
  const isAsShown = textOf(shown) === textOf(preview);
  if (isAsShown && notAmong(confirmed, [...losses, ...doubts]).length === 0) return job;
  await channel.send({ unconfirmed });
  if (unconfirmed.length > 0) throw lossError(unconfirmed);
  throw new Error('Nothing was changed, because the preview was out of date. Read it again.');
}

interface Running extends RunOptions {
  readonly tools: ActionTools;
  readonly onUnconfirmed?: (losses: string[]) => void;
}

/** Our own commands review the change once more, and get a yes only for what was confirmed. */
async function runJob(
  job: ActionJob,
  { confirmed }: DashboardAction,
  running: Running,
): Promise<void> {
  const { tools, onUnconfirmed, ...options } = running;
  let unconfirmed: string[] = [];
  const confirm: RunOptions['confirm'] = ({ losses, doubts }) => {
    unconfirmed = notAmong(confirmed, [...losses, ...doubts]);
    if (unconfirmed.length > 0) onUnconfirmed?.(unconfirmed);
    return unconfirmed.length === 0;
  };
  try {
    for (const command of job.commands) {
      if (command.request) options.onOutput(await send(command.request, tools), 'stdout');
      else await tools.programs.run(command, { ...options, confirm });
    }
  } catch (error) {
    throw unconfirmed.length > 0 ? lossError(unconfirmed) : error;
  }
}

const NOT_OURS = 'Faults can be injected only into clusters started with ordinal up.';

/** Any other action sends its request itself, or has a command of ours. */
function missingProgram(action: DashboardAction, tools: ActionTools): string | undefined {
  const { type, target } = action;
  const { programs } = tools;
  if (type === 'advice')
    return jobInCluster(action, tools)
      .commands.map((command) => programs.missing(command))
      .find(Boolean);
  const needsKubectl =
    type === 'forward' || (type === 'undo' && !/^(Stateful|Ordinal)Set$/.test(target.kind));
  return needsKubectl ? programs.missing({ program: 'kubectl', args: [] }) : undefined;
}

/** Resolves with the line that reports the change. Throws StatusError. */
async function send(request: DirectRequest, { state, cluster }: ActionTools): Promise<string> {
  const { object, patch, replicas, done } = request;
  const resource = state.cache.kindOf(object.kind)?.resource;
  if (!resource) throw new Error(`A ${object.kind} cannot be changed here.`);
  const name = { namespace: namespaceOf(object), name: nameOf(object) };
  const { client } = cluster;
  if (request.isNew) await client.resource(resource).create(object);
  else if (replicas !== undefined) await scaleObject(client.resource(resource), name, replicas);
  else if (patch) {
    const path = resourcePath(resource, name);
    const contentType = `application/${patch.type}-patch+json`;
    // kubectl's field manager, so that the result is that of the command that the page shows.
    const query = { fieldManager: done === 'restarted' ? 'kubectl-rollout' : 'kubectl-patch' };
    await client.transport.request({ method: 'PATCH', path, query, contentType, body: patch.body });
  } else {
    assert(object.kind === 'Pod', 'only pods are deleted directly');
    await client.resource(pods).delete(name);
  }
  return `${object.kind.toLowerCase()}/${nameOf(object)} ${done}\n`;
}

function needsOf(action: DashboardAction, tools: ActionTools): RequiredPermission[] {
  const { cache } = tools.state;
  if (action.type !== 'advice')
    return requiredPermissions(action, cache.kindOf(action.target.kind)?.resource);
  const resources = cache.all.map(({ resource }) => resource);
  return jobInCluster(action, tools).commands.flatMap((command) =>
    permissionsForAdvice(command, resources),
  );
}

/** The UIDs of the pods that kubectl may pick for the port-forward. */
function podsBehind(state: ClusterState, ref: Ref): string[] {
  const object = objectOf(state, ref);
  if (ref.kind !== 'Service') return [uidOf(object)];
  return selectedPods(object as Service, state.cache.kinds.pods.list(ref.namespace)).map(uidOf);
}

/** The live object without its server-set fields. The last applied manifest may be out of date. */
function manifestOf(object: KubernetesObject): object {
  const { apiVersion, kind, metadata, spec } = object as KubernetesObject & { spec?: JsonObject };
  const { name, namespace, labels } = metadata;
  // Keep the annotations that the last applied manifest had, because applying a manifest without
  // them would remove them.
  const applied = lastApplied(object) as Partial<KubernetesObject> | undefined;
  const kept = Object.entries(metadata.annotations ?? {}).filter(([key]) =>
    Object.hasOwn(applied?.metadata?.annotations ?? {}, key),
  );
  const annotations = kept.length > 0 ? Object.fromEntries(kept) : undefined;
  return { apiVersion, kind, metadata: { name, namespace, labels, annotations }, spec };
}
