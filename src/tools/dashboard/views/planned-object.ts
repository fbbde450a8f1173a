// A forecast of `ordinal plan` as the page shows it.
import { humanDuration } from '../../../core/api/meta/duration.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import type { Json } from '../../../core/api/meta/object.ts';
import { isLoss } from '../../../core/base/pure/concern.ts';
import { concernText } from '../../../core/base/pure/warning.ts';
import { availabilityText } from '../../explain/explanation-text.ts';
import type { Forecast } from '../../explain/forecast.ts';
import type { Rollout } from '../../explain/plan/forecast/forecast-rollout.ts';
import { isConcern, type Note } from '../../explain/plan/reason.ts';
import type { Step } from '../../explain/written.ts';
import type { Advice, PlannedObject } from '../protocol.ts';

const VALUE_LENGTH_MAX = 300;

/** Advice whose commands get no button. */
export const adviceToRead = ({ how, commands }: Step): Advice => ({
  how,
  commands: commands.map((text) => ({ text, canRun: false })),
});

export function plannedObject(
  forecast: Forecast,
  findings: PlannedObject['warnings'] = [],
): PlannedObject {
  const { object, namespace, change, refusal, untried, rollout, immutable = [] } = forecast;
  const plain = (notes: readonly Note[] = []) =>
    notes.map((note) => (isConcern(note) ? concernText(note) : note));
  const losses = [...new Set(plain(forecast.losses))];
  const warnings = plain(forecast.warnings?.filter((warning) => !isLoss(warning)));
  return {
    object,
    namespace,
    change: change === 'refused' && forecast.stall ? 'stalls' : change,
    refusal,
    fields: forecast.fields.map(({ field, from, to }) => ({
      field,
      from: valueText(from),
      to: valueText(to),
      isImmutable: immutable.includes(field),
    })),
    steps: rollout?.steps ?? [],
    notes: [
      ...(untried === undefined ? [] : [`not validated by the API server: ${untried}`]),
      ...(rollout ? rolloutNotes(rollout, change === 'create') : []),
      ...plain(forecast.notes).filter((note) => ![...losses, ...warnings].includes(note)),
    ],
    losses,
    warnings: [...warnings.map((message) => ({ message, advice: [] })), ...findings],
    advice: [...(forecast.wayAround ?? []), ...(rollout?.stuck ?? [])].map(adviceToRead),
  };
}

function valueText(value: Json | undefined): string {
  if (value === undefined) return 'none';
  const text = typeof value === 'string' ? value : jsonText(value);
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

function rolloutNotes(rollout: Rollout<string>, isNew: boolean): string[] {
  const { steps, takesMs, reachesEnd, isMeasured, waitingRemovals } = rollout;
  const listed = (what: string, names: readonly string[]) =>
    names.length > 0 && `${what}: ${names.join(', ')}`;
  const moves = steps.length > 0;
  const mayMove = rollout.mayRestart.length > 0;
  const stops = steps.some(({ does }) => does === 'restart' || does === 'end');
  const time = takesMs < 1000 ? 'less than 1s' : `about ${humanDuration(takesMs)}`;
  return [
    !moves && !mayMove && !waitingRemovals && 'no pod is affected',
    listed('pods that the scale-down waits to remove', waitingRemovals ?? []),
    listed('pods that restart if their file systems cannot grow while mounted', rollout.mayRestart),
    (moves || mayMove) && !isNew && availabilityText(rollout),
    moves && reachesEnd && !waitingRemovals && isMeasured.start && `done in ${time}`,
    !reachesEnd && 'the rollout will not complete',
    moves &&
      !isMeasured.start &&
      'the startup time is unknown, because no pod shows how long it took to become ready',
    stops && !isMeasured.stop && 'the estimate uses the full grace period for each pod that stops',
    rollout.runsHooks && 'the estimate excludes the hooks that run before a pod is deleted',
    listed('new PVCs', rollout.newClaims),
    listed('PVCs to expand', rollout.grownClaims),
    listed('PVCs to migrate to another storage class', rollout.migratedClaims),
  ].filter((note) => note !== false);
}
