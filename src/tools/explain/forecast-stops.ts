// Adds to a forecast the databases that are lost with the pods which the change stops.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { daemonSets } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, replicaSets, statefulSets } from '../../core/api/resources.ts';
import { isLoss } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { confirmFindings } from '../stops/confirm-findings.ts';
import { stateOf } from '../stops/plan/finding-states.ts';
import { isLostDatabase, stopLossesOf } from '../stops/plan/stop-losses.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import { readDatabasePods } from '../stops/review-stops.ts';
import type { SetChangeForecast } from './forecast-set-change.ts';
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

const WORKLOADS: readonly ResourceDefinition[] = [
  statefulSets,
  ordinalSets,
  deployments,
  daemonSets,
  replicaSets,
];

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
