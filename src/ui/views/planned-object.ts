// A forecast of `ordinal plan` as the page shows it.
import { jsonText } from '../../api/meta/exact-json.ts';
import type { Json } from '../../api/meta/object.ts';
import { durationText } from '../../explain/explanation-text.ts';
import type { Forecast } from '../../explain/forecast.ts';
import type { Rollout } from '../../explain/plan/forecast-set.ts';
import type { PlannedObject } from '../protocol.ts';

const VALUE_LENGTH_MAX = 300;

export function plannedObject(forecast: Forecast): PlannedObject {
  const { object, namespace, change, refusal, untried, rollout, immutable = [] } = forecast;
  return {
    object,
    namespace,
    change,
    refusal,
    fields: forecast.fields.map(({ field, from, to }) => ({
      field,
      from: valueText(from),
      to: valueText(to),
      isImmutable: immutable.includes(field),
    })),
    steps: rollout?.steps ?? [],
    notes: [
      ...(untried === undefined ? [] : [`not tried on the server: ${untried}`]),
      ...(rollout ? rolloutNotes(rollout, change === 'create') : []),
      ...(forecast.notes ?? []),
    ],
    advice: [...(forecast.wayAround ?? []), ...(rollout?.stuck ?? [])].map(({ how, commands }) => ({
      how,
      commands: commands.map((text) => ({ text, canRun: false })),
    })),
  };
}

function valueText(value: Json | undefined): string {
  if (value === undefined) return 'none';
  const text = typeof value === 'string' ? value : jsonText(value);
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

function rolloutNotes(rollout: Rollout<string>, isNew: boolean): string[] {
  const { steps, leastAvailable, replicas, takesMs, reachesEnd, isMeasured } = rollout;
  const listed = (what: string, names: readonly string[]) =>
    names.length > 0 && `${what}: ${names.join(', ')}`;
  const moves = steps.length > 0;
  const stops = steps.some(({ does }) => does === 'restart' || does === 'end');
  const time = takesMs < 1000 ? 'less than 1s' : `about ${durationText(takesMs)}`;
  return [
    !moves && 'no pod is touched',
    moves && !isNew && `at the worst moment ${leastAvailable} of ${replicas} are available`,
    moves && reachesEnd && isMeasured.start && `done in ${time}`,
    !reachesEnd && 'it does not get to its end',
    moves &&
      !isMeasured.start &&
      'how long a start takes is not known: no pod of it was ever ready',
    stops && !isMeasured.stop && 'each pod that stops is counted with its whole grace period',
    rollout.runsHooks && 'its hooks run in pods before they end: their time is not counted',
    listed('new claims', rollout.newClaims),
    listed('claims that grow', rollout.grownClaims),
    listed('data are copied to another storage class', rollout.migratedClaims),
  ].filter((note) => note !== false);
}
