// The topics that change a cluster, and those that preview such a change.
import type { Service } from '../../../core/api/generated/types.ts';
import { changedFields } from '../../../core/api/meta/changed-fields.ts';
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
import { errorMessage } from '../../../core/base/errors.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { scaleObject } from '../../../core/client/scale-object.ts';
import { reviewChange } from '../../apply/review-change.ts';
import { inOrderOfApply, reviewApply } from '../../apply/review.ts';
import type { Forecast } from '../../explain/forecast.ts';
import { explainObject } from '../../explain/plan/explain-any.ts';
import type { WriteStep } from '../../explain/written.ts';
import { editedFields, jobOfAction } from '../actions/job-of-action.ts';
import {
  type ActionJob,
  type DirectRequest,
  type Invocation,
  type ProgramRunner,
} from '../actions/job.ts';
import { PortForwards } from '../actions/port-forwards.ts';
import {
  requiredPermissions,
  PermissionChecker,
  permissionsForAdvice,
  type RequiredPermission,
} from '../actions/required-permissions.ts';
import { reviewJob } from '../actions/review-job.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { factsIn, workloadRefOf } from '../cluster/workloads.ts';
import type { DashboardAction, Ref } from '../protocol.ts';
import { diagnose } from '../views/diagnosis.ts';
import { plannedObject } from '../views/planned-object.ts';
import { yamlOf } from '../views/revision-views.ts';
import { selectedPods } from '../views/service-rows.ts';
import { sendOnChange, type Handlers } from './topic.ts';

export interface ActionTools {
  readonly state: ClusterState;
  readonly cluster: OpenCluster;
  /** The user has named the namespace: manifests without one go there. */
  readonly isOneNamespace: boolean;
  readonly programs: ProgramRunner;
  readonly write: WriteStep;
  /**
   * The signal of the dashboard's process, not of a page, so that a backup continues when its page
   * is closed.
   */
  readonly signal: AbortSignal;
}

type Names = 'yaml' | 'check' | 'refusal' | 'preview' | 'run' | 'forwards';

export function actionTopics(tools: ActionTools): Handlers<Names> {
  const { state, cluster, programs, signal } = tools;
  const rights = new PermissionChecker({ client: cluster.client, clock: state.clock });
  const forwards = new PortForwards(programs, { signal, onChange: () => state.cache.changed() });
  state.cache.kinds.pods.listen(({ object, isGone }) => {
    if (isGone) forwards.forgetPod(uidOf(object));
  });
  const refusalOf = async (action: DashboardAction) =>
    (action.type === 'break' && !state.cache.server.isOrdinal ? NOT_OURS : undefined) ??
    (needsKubectl(action) ? programs.missing('kubectl') : undefined) ??
    (await rights.refusal(needsOf(action, tools)));
  return {
    async yaml({ asManifest, ...ref }, channel) {
      await state.cache.synced(channel.signal);
      const object = objectOf(state, ref);
      await channel.send(yamlOf(asManifest ? manifestOf(object) : object));
    },
    async check(action, channel) {
      const check = action.type === 'edit' ? checkEdit : checkManifests;
      await channel.send((await check(action, tools)).map(plannedObject));
    },
    refusal: async (action, channel) => channel.send((await refusalOf(action)) ?? null),
    async preview(action, channel) {
      const job = jobOf(action, tools);
      const commands = job.commands.map((command) => programs.text(command));
      const review = await reviewJob(job, tools);
      const refusal = await refusalOf(action);
      await channel.send({ commands, note: job.note, ...review, refusal });
    },
    async run(action, channel) {
      const onOutput = (text: string) => void channel.send(text);
      for (const command of await confirmedCommands(action, tools)) {
        if (action.type === 'forward') {
          const target = { ...action.target, port: Number(action.value) };
          const { url } = await forwards.open(target, command, podsBehind(state, target));
          onOutput(url);
        } else if (command.request) onOutput(await send(command.request, tools));
        else await programs.run(command, { onOutput, signal });
      }
    },
    forwards(_, channel) {
      channel.onInput(({ stop }) => forwards.stop(stop));
      return sendOnChange(state, channel, () => forwards.list());
    },
  };
}

/** The cluster may have changed since the preview, so the commands are reviewed again. */
async function confirmedCommands(
  action: DashboardAction,
  tools: ActionTools,
): Promise<Invocation[]> {
  const job = jobOf(action, tools);
  const { losses } = await reviewJob(job, tools);
  const unconfirmed = losses.filter((loss) => !action.confirmed?.includes(loss));
  if (unconfirmed.length > 0)
    throw new Error(`Nothing was changed, because data could be lost: ${unconfirmed.join('. ')}`);
  // Ordinal's own commands would ask again.
  return job.commands.map((invocation) =>
    losses.length > 0 && invocation.program === 'ordinal'
      ? { ...invocation, args: [...invocation.args, '--allow-data-loss'] }
      : invocation,
  );
}

const NOT_OURS = 'Faults can be injected only into clusters started with ordinal up.';

/** The actions that do not need kubectl. */
const BY_OURSELVES =
  /^(apply|backup|restore|break|mend|shell|logs|scale|restart|replace|edit|grow)$/;

const needsKubectl = ({ type, target }: DashboardAction) =>
  type === 'undo' ? !/^(Stateful|Ordinal)Set$/.test(target.kind) : !BY_OURSELVES.test(type);

/** Resolves with the line that reports the change. Throws StatusError. */
async function send(request: DirectRequest, { state, cluster }: ActionTools): Promise<string> {
  const { object, patch, replicas, done } = request;
  const resource = state.cache.kindOf(object.kind)?.resource;
  if (!resource) throw new Error(`A ${object.kind} cannot be changed here.`);
  const name = { namespace: namespaceOf(object), name: nameOf(object) };
  const { client } = cluster;
  if (replicas !== undefined) await scaleObject(client.resource(resource), name, replicas);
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
  return jobOf(action, tools).commands.flatMap((command) =>
    permissionsForAdvice(command, resources),
  );
}

function objectOf({ cache }: ClusterState, ref: Ref): KubernetesObject {
  const object = cache.find(ref);
  if (!object) throw new Error(`${ref.kind} ${ref.name} no longer exists.`);
  return object;
}

/** The UIDs of the pods that kubectl may pick for the port-forward. */
function podsBehind(state: ClusterState, ref: Ref): string[] {
  const object = objectOf(state, ref);
  if (ref.kind !== 'Service') return [uidOf(object)];
  return selectedPods(object as Service, state.cache.kinds.pods.list(ref.namespace)).map(uidOf);
}

function jobOf(
  action: DashboardAction,
  { state, cluster, programs, isOneNamespace }: ActionTools,
): ActionJob {
  if (action.type === 'apply') {
    const place = isOneNamespace ? ['-n', cluster.namespace] : [];
    const stdin = cleaned(action.value);
    const isConfirmed = action.other === 'loses data';
    const args = ['apply', ...place, '-f', '-', ...(isConfirmed ? ['--allow-data-loss'] : [])];
    return { commands: [{ program: 'ordinal', args, stdin }], note: '' };
  }
  const object = objectOf(state, action.target);
  const ref = action.type === 'advice' ? action.target : workloadRefOf(state.cache, object);
  const formatCommand = (command: ActionJob['commands'][number]) => programs.text(command);
  const workload = state.workload(ref);
  const reasons = () =>
    workload
      ? diagnose(workload).findings.map(({ reason }) => reason)
      : (explainObject(object, factsIn(state.cache, ref.namespace, state.circumstances()))?.waits ??
        []);
  const findClaim = (name: string) =>
    state.cache.kinds.claims.lister.get({ namespace: action.target.namespace, name });
  return jobOfAction(action, { object, workload, findClaim, reasons, formatCommand });
}

const cleaned = (text = '') => text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');

async function checkManifests({ value }: DashboardAction, tools: ActionTools): Promise<Forecast[]> {
  const { cluster, state, write } = tools;
  const manifests = objectsOf(cleaned(value), 'the manifest');
  if (manifests.length === 0) throw new Error('There is no object in the manifest.');
  const options = { clock: state.clock, writeStep: write };
  const { forecasts, refused, losses, unchecked } = await reviewApply(
    cluster,
    inOrderOfApply(manifests),
    options,
  );
  return forecasts.map((one, index): Forecast => {
    const refusal = refused.find(({ forecast }) => forecast === one)?.reason;
    if (refusal !== undefined) return { ...one, change: 'refused', refusal };
    // A loss that is about no object of the manifests is shown with the first one.
    const indexOf = (label: string) =>
      forecasts.findIndex(({ object }) => object.toLowerCase() === label);
    const own = [...losses, ...unchecked].filter(
      ({ object }) => Math.max(indexOf(object), 0) === index,
    );
    return { ...one, losses: own.map(({ message }) => message) };
  });
}

/** Dry-runs exactly the patch that would be sent. */
async function checkEdit(action: DashboardAction, tools: ActionTools): Promise<Forecast[]> {
  const { state, cluster, write } = tools;
  const { target, value = '', other = '' } = action;
  const live = objectOf(state, target);
  const body = editedFields(live, { before: other, after: value });
  const resource = state.cache.kindOf(target.kind)?.resource;
  const known = { object: `${target.kind}/${target.name}`, namespace: target.namespace };
  let wanted: KubernetesObject;
  try {
    wanted = (await cluster.client.transport.request({
      method: 'PATCH',
      path: resource ? resourcePath(resource, target) : '',
      query: { dryRun: 'All', fieldValidation: 'Strict' },
      contentType: 'application/merge-patch+json',
      body,
    })) as unknown as KubernetesObject;
  } catch (error) {
    return [{ ...known, change: 'refused', fields: [], refusal: errorMessage(error) }];
  }
  const options = { clock: state.clock, writeStep: write, facts: state.workload(target)?.facts };
  const { forecasts, risks } = await reviewChange(cluster, { live, wanted }, options);
  const [forecast = { ...known, change: 'update', fields: changedFields(live, wanted) }] =
    forecasts;
  return [{ ...forecast, losses: risks }];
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
