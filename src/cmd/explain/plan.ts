// `ordinal plan`: says what applying manifests would do, before anything is applied.
import { stringify } from 'yaml';
import { DATABASES_GROUP } from '../../api/ordinal/operator-names.ts';
import { systemClock } from '../../base/clock.ts';
import { OrdinalError } from '../../base/errors.ts';
import { forecast, type Forecast, type ForecastOptions } from '../../explain/forecast.ts';
import { forecastText } from './forecast-text.ts';
import type { ClusterOptions } from '../../client/open-cluster.ts';
import { loadOperators } from '../../host/bundled-operators.ts';
import { openCluster } from '../../host/cluster/open-cluster.ts';
import { readManifests } from '../../host/cluster/read-manifests.ts';
import { stepWriter } from '../../host/shell/write-step.ts';

export interface PlanCommandOptions extends ClusterOptions {
  readonly filename: readonly string[];
  readonly recursive: boolean;
  readonly output: 'text' | 'json' | 'yaml';
}

type Foresight = Pick<ForecastOptions, 'foresee'>;

/** Of the operators that come with us; each has the name of its kind. */
const foresee: NonNullable<Foresight['foresee']> = (wanted, live) => {
  if (!wanted.apiVersion.startsWith(`${DATABASES_GROUP}/`)) return undefined;
  const { operators } = loadOperators<{ operators: Record<string, Foresight> }>();
  return operators[wanted.kind.toLowerCase()]?.foresee?.(wanted, live);
};

/** Resolves with the exit code: 0 nothing would change, 2 something would, 1 it is not valid. */
export async function plan(options: PlanCommandOptions): Promise<number> {
  const manifests = readManifests(options.filename, options.recursive);
  if (manifests.length === 0) {
    const action = 'pass files, directories or - (standard input) with -f';
    throw new OrdinalError('ORD_MANIFEST', 'no manifests were found', { action });
  }
  const { client, namespace } = openCluster(options);
  const forecasts = await forecast(client, manifests, {
    clock: systemClock,
    namespace,
    writeStep: stepWriter(options),
    foresee,
  });
  const text = {
    json: () => `${JSON.stringify(forecasts, null, 2)}\n`,
    yaml: () => stringify(forecasts),
    text: () => forecastText(forecasts),
  }[options.output]();
  await new Promise<void>((resolve) => process.stdout.write(text, () => resolve()));
  const isInvalid = ({ change, immutable = [] }: Forecast) =>
    change === 'refused' && immutable.length === 0;
  if (forecasts.some(isInvalid)) return 1;
  return forecasts.every(({ change }) => change === 'none') ? 0 : 2;
}
