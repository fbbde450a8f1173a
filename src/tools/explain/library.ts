// `why` and `forecast` as the library exports them. A user's `writeStep` is promised only steps,
// and only the commands of kubectl and Ordinal, whereas our own writers get every text.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { Command } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import * as forecasts from './forecast.ts';
import type * as planned from './plan/reason.ts';
import {
  publishedExplanation,
  publishedForecast,
  type Explanation,
  type Forecast,
} from './published.ts';
import * as explanations from './why.ts';
import { writeStep, type Step, type WriteStep } from './written.ts';

interface ClusterCommand extends Command {
  readonly program: 'kubectl' | 'ordinal';
  readonly followedBy?: readonly ClusterCommand[];
}

interface UserWriter {
  /**
   * Formats a suggested step, unless it runs Helm. By default, commands target kubectl's current
   * context.
   */
  readonly writeStep?: (step: planned.Step<ClusterCommand>) => Step;
}

export interface WhyOptions extends Omit<explanations.WhyOptions, 'writeStep'>, UserWriter {}
export interface ForecastOptions extends Omit<forecasts.ForecastOptions, 'writeStep'>, UserWriter {}

const isWithoutHelm = (step: planned.Step): step is planned.Step<ClusterCommand> =>
  step.commands.every(({ program }) => program !== 'helm');

const writerOf =
  ({ writeStep: own }: UserWriter): WriteStep =>
  (step) =>
    own && !step.isPlainText && isWithoutHelm(step) ? own(step) : writeStep(step);

/** Explains with the permissions of `client`. Throws StatusError, mostly for a missing object. */
export async function why(client: Client, options: WhyOptions): Promise<Explanation[]> {
  const all = await explanations.why(client, { ...options, writeStep: writerOf(options) });
  return all.map(publishedExplanation);
}

/** Returns forecasts in manifest order. Throws StatusError if an object cannot be read. */
export async function forecast(
  client: Client,
  manifests: readonly KubernetesObject[],
  options: ForecastOptions,
): Promise<Forecast[]> {
  const all = await forecasts.forecast(client, manifests, {
    ...options,
    writeStep: writerOf(options),
  });
  return all.map(publishedForecast);
}
