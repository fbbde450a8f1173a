// Formats forecasts for a terminal: first the changed fields, then the affected pods in rollout
// order.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { humanDuration } from '../../core/api/meta/duration.ts';
import type { Json } from '../../core/api/meta/object.ts';
import { columnsOf, type Line, linesText } from '../../core/base/wrap-text.ts';
import { availabilityText } from '../../tools/explain/explanation-text.ts';
import type { Rollout } from '../../tools/explain/plan/forecast/forecast-rollout.ts';
import type { ForecastStep } from '../../tools/explain/plan/forecast/simulated-pods.ts';
import type { Forecast } from '../../tools/explain/published.ts';

export function forecastText(forecasts: readonly Forecast[]): string {
  const all = forecasts.map((forecast) => ({ forecast, lines: forecastLines(forecast) }));
  const quiet = all.filter(
    ({ forecast, lines }) => forecast.change === 'none' && lines.length === 1,
  );
  const counted = new Set(quiet.length > 1 ? quiet : []);
  const lines = all.flatMap((one) => (counted.has(one) ? [] : one.lines));
  if (counted.size > 0)
    lines.push(`${counted.size} ${lines.length > 0 ? 'other ' : ''}objects are unchanged`);
  return linesText(lines, columnsOf(process.stdout));
}

const CHANGES: Readonly<Record<Forecast['change'], string>> = {
  none: 'is unchanged',
  create: 'will be created',
  update: 'will be changed',
  refused: 'would be rejected',
};

const STALLED =
  'is invalid: `ordinal apply` refuses it, and where the API server stores it, the set is stalled';

function forecastLines(forecast: Forecast): Line[] {
  const { object, namespace, change, fields, refusal, immutable = [], rollout } = forecast;
  const place = namespace === undefined ? '' : ` in ${namespace}`;
  const verdict = change === 'refused' && forecast.stall ? STALLED : CHANGES[change];
  const lines: Line[] = [`${object.toLowerCase()}${place} ${verdict}`];
  lines.push(...fields.slice(0, FIELDS_MAX).map((field) => `  ${fieldText(field, immutable)}`));
  if (fields.length > FIELDS_MAX) lines.push(`  and ${fields.length - FIELDS_MAX} more fields`);
  // The server's message is omitted if the immutable fields are marked, which is clearer, unless
  // the message lists several causes.
  const isTold = immutable.length > 0 && refusal?.includes('[') !== true;
  if (refusal !== undefined && !isTold) lines.push(`  ${refusal}`);
  if (forecast.untried !== undefined)
    lines.push(`  not validated by the API server: ${forecast.untried}`);
  for (const { how, commands } of forecast.wayAround ?? []) {
    lines.push(`  → ${how}`, ...commands.map((command) => ({ command: `      ${command}` })));
  }
  if (rollout) lines.push(...rolloutLines(rollout, (forecast.wayAround ?? []).length > 0));
  lines.push(...(forecast.notes ?? []).map((note) => `  ${note}`));
  return lines;
}

/** The maximum number of fields shown. `kubectl diff` shows them all. */
const FIELDS_MAX = 12;

function fieldText({ field, from, to }: FieldChange, immutable: readonly string[]): string {
  const mark = immutable.includes(field) ? ' (immutable)' : '';
  return `${field}: ${differingParts(valueText(from), valueText(to)).join(' → ')}${mark}`;
}

const VALUE_MAX = 60;

function valueText(value: Json | undefined): string {
  if (value === undefined) return 'none';
  return (typeof value === 'string' ? value : JSON.stringify(value)).replaceAll(/\s+/g, ' ');
}

/** Long values are cut so that their first difference is visible. */
function differingParts(from: string, to: string): string[] {
  let same = 0;
  while (same < from.length && from[same] === to[same]) same++;
  const start = same < VALUE_MAX || from === to ? 0 : same - VALUE_MAX / 2;
  return [from, to].map((text) => {
    const end = start + VALUE_MAX;
    return `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  });
}

function rolloutLines(rollout: Rollout<string>, isAround: boolean): Line[] {
  const { steps, replicas, leastAvailable, takesMs, isMeasured, stuck } = rollout;
  const { newClaims, grownClaims, migratedClaims, mayRestart, runsHooks, waitingRemovals } =
    rollout;
  const done = `${waitingRemovals ? 'these steps take' : 'done in'} ${aboutText(takesMs)}`;
  const end = rollout.reachesEnd ? done : 'the rollout will not complete';
  const isQuiet = steps.length === 0 && mayRestart.length === 0 && !waitingRemovals;
  const untouched = rollout.reachesEnd ? '  no pod is affected' : '  no pod is affected for now';
  const quiet = isAround ? '  after these steps, the set restarts no pod' : untouched;
  const lines: Line[] = isQuiet ? [quiet] : stepLines(steps);
  if (isAround && !isQuiet) lines.unshift('  after these steps:');
  if (waitingRemovals) lines.push(`  the scale-down waits to remove ${listText(waitingRemovals)}`);
  if (newClaims.length > 0) lines.push(`  new PVCs: ${listText(newClaims)}`);
  if (grownClaims.length > 0) lines.push(`  PVCs to expand: ${listText(grownClaims)}`);
  if (mayRestart.length > 0) {
    lines.push(
      `  if their file systems cannot grow while mounted, the set restarts ${listText(mayRestart)}; at least ${leastAvailable} of ${replicas} pods stay available`,
    );
  }
  if (migratedClaims.length > 0) {
    lines.push(`  PVCs to migrate to another storage class: ${listText(migratedClaims)}`);
  }
  if (steps.length > 0) {
    const time = isMeasured.start || !rollout.reachesEnd ? `${end}; ` : '';
    const isNew = leastAvailable === 0 && steps.every(({ does }) => does === 'start') && !isAround;
    if (!isNew) {
      lines.push(`  ${time}${availabilityText(rollout)}`);
    } else if (!rollout.reachesEnd) lines.push(`  ${end}`);
  }
  const starts = steps.some(({ does }) => does === 'start' || does === 'restart');
  const stops = steps.some(({ does }) => does === 'restart' || does === 'end');
  if (!isMeasured.start && starts) {
    lines.push(
      '  the startup time is unknown, because no pod shows how long it took to become ready',
    );
  } else if (!isMeasured.stop && stops) {
    lines.push(
      '  no pod shutdown has been observed yet, so the estimate uses the full grace period',
    );
  }
  if (runsHooks) lines.push('  the estimate excludes the hooks that run before a pod is deleted');
  for (const { how, commands } of stuck) {
    lines.push(`  → ${how}`, ...commands.map((command) => ({ command: `      ${command}` })));
  }
  return lines;
}

const LISTED_MAX = 10;

const listText = (names: readonly string[]) =>
  names.length <= LISTED_MAX ? names.join(', ') : `${names[0]} … ${names.at(-1)} (${names.length})`;

const aboutText = (ms: number) => (ms < 1000 ? 'less than 1s' : `about ${humanDuration(ms)}`);

const VERBS: Readonly<Record<ForecastStep['does'], string>> = {
  start: 'starts, ready after',
  restart: 'restarts, down for',
  resize: 'is resized in place',
  end: 'is deleted, gone after',
};

/** A long list is shortened to its first and last steps. */
function stepLines(steps: readonly ForecastStep[]): string[] {
  const texts = steps.map(({ pod, does, atMs, turn, takesMs }, index) => {
    const [what = ''] = VERBS[does].split(',');
    const verb = takesMs === undefined ? what : `${VERBS[does]} ${aboutText(takesMs)}`;
    // If no time is known to pass, the step that it waits for shows the order.
    const before = steps[index - 1];
    const isNext = before && before.atMs === atMs && before.turn < turn;
    return `  ${index + 1}. after ${isNext ? before.pod : humanDuration(atMs)}: ${pod} ${verb}`;
  });
  if (texts.length <= LISTED_MAX) return texts;
  const half = LISTED_MAX / 2;
  return [...texts.slice(0, half), `  …`, ...texts.slice(-half)];
}
