// Decides whether an operator has reported its object as healthy since a restore.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  conditionsOf,
  databaseKindOf,
  isMatch,
  statusOf,
  valuesAt,
} from '../../../catalog/plan/judge-recovery.ts';
import { pausePatchesOf } from '../../../owners/plan/suspension.ts';

export interface Health {
  /** `silent`: the operator may still report. `unknown`: waiting is pointless. */
  readonly state: 'healthy' | 'unhealthy' | 'silent' | 'unknown';
  readonly reason: string;
}

/** `earlier` is the object as it was before its pods could start on the restored data. */
export function operatorHealth(live: KubernetesObject, earlier: KubernetesObject): Health {
  const store = databaseKindOf(live);
  if (pausePatchesOf(live)?.isPaused || store?.stopped?.some((match) => isMatch(live, match))) {
    return { state: 'unknown', reason: 'it is paused or stopped' };
  }
  const { values, isGood, text, generation } = signOf(live);
  if (values.length === 0 && !store) {
    return { state: 'unknown', reason: 'its kind is not known, and it has no Ready condition' };
  }
  if (values.length === 0 && jsonEqual(statusOf(live) ?? {}, statusOf(earlier) ?? {})) {
    return { state: 'silent', reason: 'its operator has reported nothing, and may not be running' };
  }
  if (!isGood) return { state: 'unhealthy', reason: text };
  const isBehind = Number(generation) < (live.metadata.generation ?? 0);
  if (!isBehind && !jsonEqual(values, signOf(earlier).values)) {
    return { state: 'healthy', reason: text };
  }
  const reason = `${text}, but its operator has not renewed that since the restore`;
  return { state: store ? 'silent' : 'unknown', reason };
}

function signOf(object: KubernetesObject) {
  const { health = 'Ready' } = databaseKindOf(object) ?? {};
  const generation = statusOf(object)?.['observedGeneration'];
  if (health !== 'Ready') {
    const values = valuesAt(object, health.path);
    const shown = values.map((value) => JSON.stringify(value)).join(', ') || 'not set';
    const text = `${health.path.join('.')} is ${shown}`;
    return { values, isGood: isMatch(object, health), text, generation };
  }
  const conditions = conditionsOf(object);
  const ready = conditions.find(({ type }) => type === 'Ready');
  const isGood = ready?.['status'] === 'True';
  const { message } = ready ?? conditions.find(({ type }) => type === 'NotReady') ?? {};
  const cause = typeof message === 'string' ? ` (${message})` : '';
  return {
    values: ready ? [ready] : [],
    isGood,
    text: isGood ? 'it is Ready' : `it is not Ready${cause}`,
    generation: ready?.['observedGeneration'] ?? generation,
  };
}
