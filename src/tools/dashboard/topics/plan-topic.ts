// The forecast of a manifest or of an edit. It is repeated when the cluster changes.
import {
  controllerOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { effectiveChanges } from '../../../core/api/ordinal/effective-changes.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { isLoss } from '../../../core/base/pure/concern.ts';
import { withPatch } from '../../../statefulset/rollout/plan/rollout-changes.ts';
import { writtenPlanFindings } from '../../apply/lint-for-plan.ts';
import { reviewChange } from '../../apply/review-change.ts';
import { undecodableField } from '../../explain/try-apply.ts';
import type { DashboardAction } from '../action-protocol.ts';
import type { ActionTools } from '../actions/action-tools.ts';
import { manifestText, objectOf } from '../actions/job-in-cluster.ts';
import { editedFields } from '../actions/job-of-action.ts';
import { reviewManifests } from '../actions/review-manifests.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { PlannedObject, PlanView } from '../protocol.ts';
import { adviceToRead, plannedObject } from '../views/planned-object.ts';
import { runOnEachChange, type Handlers } from './topic.ts';

/**
 * A forecast sends many requests, so the pause after it is at least this, and longer than it took.
 */
const PAUSE_MS = 500;
/** The dashboard does not watch every kind, so the forecast is also repeated after this time. */
const REPEAT_MS = 30_000;

export const planTopic = (tools: ActionTools): Handlers<'check'> => ({
  async check(action, channel) {
    const { state } = tools;
    const check = action.type === 'edit' ? checkEdit : checkManifests;
    let last: { view: PlanView; before: string; atMs: number } | undefined;
    await state.cache.synced(channel.signal);
    await runOnEachChange(state, channel.signal, async () => {
      const atMs = monotonicMs(state.clock);
      const namespaces = last?.view.objects.flatMap(({ namespace }) => namespace ?? []) ?? [];
      const before = fingerprintOf(state, namespaces);
      if (last?.before === before && atMs - last.atMs < REPEAT_MS) return PAUSE_MS;
      const view = await check(action, tools).then(
        (objects) => ({ objects }),
        (error: unknown) => ({ objects: [], failure: errorMessage(error) }),
      );
      if (JSON.stringify(view) !== JSON.stringify(last?.view)) await channel.send(view);
      last = { view, before, atMs };
      return PAUSE_MS + 2 * (monotonicMs(state.clock) - atMs);
    });
  },
});

/** Changes with the objects of these namespaces, and when the cluster is lost or returns. */
function fingerprintOf({ cache }: ClusterState, namespaces: readonly string[]): string {
  const kinds = cache.all.filter(({ resource }) => !['Event', 'Job'].includes(resource.kind));
  const versions = [...new Set(namespaces)]
    .flatMap((namespace) => kinds.flatMap((kind) => kind.list(namespace)))
    .filter((object) => controllerOf(object)?.kind !== 'Job')
    .map(({ metadata }) => metadata.resourceVersion);
  return `${cache.lost === undefined} ${versions.join()}`;
}

async function checkManifests(
  { value }: DashboardAction,
  tools: ActionTools,
): Promise<PlannedObject[]> {
  const { cluster, flags, settings } = tools;
  const { manifests, review, forecasts } = await reviewManifests(manifestText(value), tools);
  const problems: string[] = [];
  const findings = await writtenPlanFindings(manifests, {
    cluster,
    flags,
    forecasts: review.forecasts,
    accepted: settings.acceptedInPlan(),
    warn: (problem) => problems.push(problem),
  });
  // What is about no object of the manifests is shown with the first one.
  const isAt = (index: number) => (about: { object?: string | undefined; namespace?: string }) =>
    index ===
    Math.max(
      0,
      forecasts.findIndex(
        ({ object, namespace }) =>
          object.toLowerCase() === about.object?.toLowerCase() &&
          (about.namespace ?? namespace) === namespace,
      ),
    );
  return forecasts.map((forecast, index) => {
    const risks = review.concerns.filter(isLoss).filter(isAt(index));
    const losses = [...(forecast.losses ?? []), ...risks];
    const own = findings.filter(isAt(index)).map(({ message, rule, steps }) => ({
      message: `${message} [${rule}]`,
      advice: steps.map(adviceToRead),
    }));
    const others = index === 0 ? problems.map((message) => ({ message, advice: [] })) : [];
    return plannedObject({ ...forecast, losses }, [...own, ...others]);
  });
}

/** Dry-runs exactly the patch that would be sent. */
async function checkEdit(action: DashboardAction, tools: ActionTools): Promise<PlannedObject[]> {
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
    const edited = withPatch(live, { type: 'merge', body }) as unknown as JsonObject;
    const refusal = undecodableField(edited, error) ?? errorMessage(error);
    return [plannedObject({ ...known, change: 'refused', fields: [], refusal })];
  }
  const options = { clock: state.clock, writeStep: write, facts: state.workload(target)?.facts };
  const { forecasts, concerns } = await reviewChange(cluster, { live, wanted }, options);
  const [forecast = { ...known, change: 'update', fields: effectiveChanges(live, wanted) }] =
    forecasts;
  return [plannedObject({ ...forecast, losses: concerns.filter(isLoss), warnings: concerns })];
}
