// Explanations and forecasts as programs get them, in JSON or from the library, with only texts.
import { type Concern } from '../../core/base/pure/concern.ts';
import { concernText, markedText } from '../../core/base/pure/warning.ts';
import type * as forecasts from './forecast.ts';
import { isConcern, type Note } from './plan/reason.ts';
import type * as written from './written.ts';

export interface Explanation extends Omit<written.Explanation, 'notes'> {
  /** Additional information that is not a problem. */
  readonly notes?: readonly string[];
}

export interface Forecast extends Omit<forecasts.Forecast, 'notes' | 'losses' | 'warnings'> {
  readonly notes?: readonly string[];
  /** Those of `notes` that report a loss of data. */
  readonly losses?: readonly string[];
  /** Those of `notes` that a command prints before it makes the change. */
  readonly warnings?: readonly string[];
}

export const noteText = (note: Note) => (isConcern(note) ? markedText(note) : note);

export const publishedExplanation = (explanation: written.Explanation) =>
  ({
    ...explanation,
    ...(explanation.notes && { notes: explanation.notes.map(noteText) }),
  }) as Explanation;

/** A deleted PVC is a planned effect, so it is not marked as a warning. */
const effectText = (note: Note) =>
  isConcern(note) && note.rule === 'pvc-deleted' ? concernText(note) : noteText(note);

/** These are marked among the notes, but not among the warnings. */
const UNMARKED = new Set(['missing-claim', 'stale-config', 'next-start']);
const warningText = (warning: Concern) =>
  UNMARKED.has(warning.rule) ? concernText(warning) : markedText(warning);

export function publishedForecast(forecast: forecasts.Forecast): Forecast {
  const { notes, losses, warnings } = forecast;
  return {
    ...forecast,
    ...(notes && { notes: notes.map(effectText) }),
    ...(losses && { losses: losses.map(effectText) }),
    ...(warnings && { warnings: warnings.map(warningText) }),
  } as Forecast;
}
