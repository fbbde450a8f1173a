// Forecasts a change to a custom resource of a bundled operator.
import { loadOperators } from '../../cluster/host/bundled-operators.ts';
import { DATABASES_GROUP } from '../../core/api/ordinal/operator-names.ts';
import type { ForecastOptions } from '../../tools/explain/forecast.ts';

type Foresight = Pick<ForecastOptions, 'foresee'>;

/** The operator's name is the resource's kind in lower case. */
export const forecastOperatorObjects: NonNullable<Foresight['foresee']> = (wanted, live) => {
  if (!wanted.apiVersion.startsWith(`${DATABASES_GROUP}/`)) return undefined;
  const { operators } = loadOperators<{ operators: Record<string, Foresight> }>();
  return operators[wanted.kind.toLowerCase()]?.foresee?.(wanted, live);
};
