// Adds to a forecast the databases that are lost with the pods which the change stops.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import type { Client } from '../../core/client/client.ts';
import { readDatabasePods, reviewStops } from '../stops/review-stops.ts';
import type { SetChangeForecast } from './forecast-set-change.ts';

interface Change {
  readonly live: KubernetesObject | undefined;
  readonly changes: readonly FieldChange[];
}

type Effects = Pick<SetChangeForecast, 'notes' | 'losses' | 'warnings' | 'stoppedPods'>;

/** A path that is only guessed is left to the warning of `lint`. */
export async function withLostDatabases<T extends Effects>(
  client: Client,
  { live, changes }: Change,
  effects: T,
): Promise<T> {
  const { stoppedPods, notes = [], losses = [], warnings = [] } = effects;
  if (!live || !(stoppedPods ? stoppedPods.length > 0 : changes.some(mayStopPods))) return effects;
  const stopped = (await readDatabasePods(client, live)).filter(
    (pod) => stoppedPods?.includes(nameOf(pod)) ?? true,
  );
  const lost = (await reviewStops(client, stopped)).losses.map((text) => `warning: ${text}`);
  if (lost.length === 0) return effects;
  return {
    ...effects,
    notes: [...notes, ...lost],
    losses: [...losses, ...lost],
    warnings: [...warnings, ...lost],
  };
}

/** For a workload whose steps are not known. */
const mayStopPods = ({ field, from = 1, to = 1 }: FieldChange) =>
  field.startsWith('spec.template') ||
  (field === 'spec.stopped' && to === true) ||
  (field === 'spec.replicas' && Number(to) < Number(from));
