// Adds to a forecast what stands against the stops of a change: lost databases, and next pods that
// would not work.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { nameOf, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { asWarning, isLoss, type Concern } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import { confirmFindings } from '../stops/confirm-findings.ts';
import { stateOf } from '../stops/plan/finding-states.ts';
import { isLostDatabase, stopLossesOf } from '../stops/plan/stop-losses.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import { WORKLOADS } from '../stops/read-workload.ts';
import { readDatabasePods, readPodsWithClaims } from '../stops/review-stops.ts';
import { StopGate } from '../stops/stop-gate.ts';
import { refusalAfterChange, successorOf } from './ask-next-pods.ts';
import type { SetChangeForecast } from './forecast-set-change.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { podsOf } from './plan/pods/owned-pods.ts';
import { isConcern, type Note } from './plan/reason.ts';

interface Change {
  readonly live: KubernetesObject | undefined;
  readonly changes: readonly FieldChange[];
}

type Effects = Pick<SetChangeForecast, 'notes' | 'losses' | 'warnings' | 'stoppedPods'>;

/** Judges only the manifests. A path that is only guessed is left to the warning of `lint`. */
export async function withLostDatabases<T extends Effects>(
  client: Client,
  { live, changes }: Change,
  effects: T,
): Promise<T> {
  const { stoppedPods, notes = [], losses = [], warnings = [] } = effects;
  if (!live || !(stoppedPods ? stoppedPods.length > 0 : changes.some(mayStopPods))) return effects;
  const stopped = await readStoppedPods(client, live, stoppedPods);
  const lost = stopLossesOf(await readDataOutside(client, stopped), 'edit').filter(isLoss);
  if (lost.length === 0) return effects;
  return {
    ...effects,
    notes: [...notes, ...lost],
    losses: [...losses, ...lost],
    warnings: [...warnings, ...lost],
  };
}

interface Replacement extends Change {
  readonly wanted: KubernetesObject;
  /** The objects that are applied together with it. */
  readonly manifests: readonly KubernetesObject[];
}

/**
 * What stands against the pods that a new template brings, as `refusedPods` for the forecast of a
 * set, and as warnings. A ready pod stands for all, so a workload that is down is not delayed.
 */
export async function reviewNextPods(client: Client, change: Replacement, facts?: ClusterFacts) {
  const { live, wanted, changes, manifests } = change;
  const isReplaced = live && changes.some(({ field }) => field.startsWith('spec.template'));
  if (!isReplaced) return { warnings: [] };
  const pods = facts ? podsOf(live, facts) : await readPodsWithClaims(client, live);
  const pod = pods.findLast(isUp);
  if (!pod) return { warnings: [] };
  const refusal = await refusalAfterChange(client, { pod, wanted }, manifests);
  const gate = new StopGate({ client }, 'request');
  const reasons = await gate.judge({ pod, next: successorOf(pod, wanted), refusal });
  // The controller of an OrdinalSet asks the same question, and then stops no pod.
  const isStopped = refusal !== undefined && live.kind !== 'OrdinalSet';
  return {
    warnings: reasons
      .filter(({ rule }) => rule !== 'not-admitted' || isStopped)
      .map(({ rule, message, remedy }) => asWarning(rule, message, { remedy })),
    refusedPods: isStopped ? new Map([[uidOf(live), refusal]]) : undefined,
  };
}

export function withWarnings<T extends Effects>(effects: T, more: readonly Concern[]): T {
  const { notes = [], warnings = [] } = effects;
  return more.length === 0
    ? effects
    : { ...effects, notes: [...notes, ...more], warnings: [...warnings, ...more] };
}

/**
 * Looks at the PVCs of the pods that a forecast stops, and corrects what it says about their
 * databases. `isCleared` means that each database which seemed to be outside its PVC is on it.
 */
export async function withExaminedDatabases<
  T extends Effects & { readonly object: string; readonly namespace?: string },
>(cluster: OpenCluster, forecast: T): Promise<{ forecast: T; isCleared: boolean }> {
  const { client } = cluster;
  const { object, namespace = '', stoppedPods } = forecast;
  const [kind, name = ''] = object.split('/');
  const resource = WORKLOADS.find((workload) => workload.kind === kind);
  const live = resource && (await client.resource(resource).get({ namespace, name }));
  // With `OnDelete`, an edit stops no pod now, but it concerns them all.
  const names = stoppedPods?.length ? stoppedPods : undefined;
  const found = await readDataOutside(
    client,
    live ? await readStoppedPods(client, live, names) : [],
  );
  if (found.length === 0) return { forecast, isCleared: false };
  const examined = await confirmFindings(cluster, found);
  const lost = stopLossesOf(examined, 'edit').filter(isLoss);
  const isOutdated = (note: Note) => isConcern(note) && isLostDatabase(note);
  const corrected = <N extends Note>(notes: readonly N[] = []) =>
    notes.some(isOutdated) ? [...notes.filter((note) => !isOutdated(note)), ...lost] : notes;
  return {
    forecast: {
      ...forecast,
      notes: corrected(forecast.notes),
      losses: corrected(forecast.losses),
      warnings: corrected(forecast.warnings),
    },
    isCleared: examined.every((finding) => stateOf(finding) === 'overruled'),
  };
}

async function readStoppedPods(client: Client, live: KubernetesObject, names?: readonly string[]) {
  const pods = await readDatabasePods(client, live);
  return pods.filter((pod) => names?.includes(nameOf(pod)) ?? true);
}

/** For a workload whose steps are not known. */
const mayStopPods = ({ field, from = 1, to = 1 }: FieldChange) =>
  field.startsWith('spec.template') ||
  (field === 'spec.stopped' && to === true) ||
  (field === 'spec.replicas' && Number(to) < Number(from));
