// The findings of `lint` that accompany a forecast, in `ordinal plan` and on the dashboard.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import type { Forecast } from '../explain/forecast.ts';
import type { ReleaseForecast } from '../explain/helm-conflicts.ts';
import { InvalidManifestError } from '../lint/invalid-manifest-error.ts';
import type { Acceptance, Finding } from '../lint/plan/finding.ts';
import { withForecastDeletions } from '../lint/plan/forecast-deletions.ts';
import { lintApply } from '../lint/render/lint-in-cluster.ts';
import { writeFindings } from '../lint/render/write-findings.ts';

export interface PlanLintOptions {
  readonly cluster: OpenCluster;
  readonly accepted: readonly Acceptance[];
  readonly forecasts: readonly Forecast[];
  /** For readers, `upgrade-rejected` is omitted, because the forecast has the server's verdict. */
  readonly isForReaders: boolean;
  /** A failure is only a warning, because the forecast does not depend on the rules. */
  readonly warn: (message: string) => void;
}

export const isInvalid = ({ change, immutable = [], conflicts }: ReleaseForecast) =>
  change === 'refused' && immutable.length === 0 && !conflicts;

export async function lintForPlan(
  manifests: readonly KubernetesObject[],
  options: PlanLintOptions,
) {
  const { cluster, accepted, forecasts, isForReaders, warn } = options;
  // No finding should advise deleting anything for a change that the server would reject.
  if (forecasts.some(isInvalid)) return undefined;
  const result = await lintApply(manifests, { cluster, accepted }).catch((error: unknown) => {
    const where =
      error instanceof InvalidManifestError && error.isOfPrevious ? 'in the cluster, ' : '';
    warn(`the rules of \`ordinal lint\` were not applied: ${where}${errorMessage(error)}`);
    return undefined;
  });
  if (!result) return undefined;
  const isShown = ({ rule }: Finding) => !isForReaders || rule !== 'upgrade-rejected';
  return {
    ...result,
    findings: withForecastDeletions(result, forecasts, accepted).filter(isShown),
  };
}

/** The open findings for manifests that are in no file, as `ordinal plan -f -` prints them. */
export async function writtenPlanFindings(
  manifests: readonly KubernetesObject[],
  { flags, ...options }: Omit<PlanLintOptions, 'isForReaders'> & { readonly flags: ClusterOptions },
) {
  const result = await lintForPlan(manifests, { ...options, isForReaders: true });
  const { namespace } = options.cluster;
  return result ? writeFindings(result, { ...flags, namespace, filename: ['-'] }).findings : [];
}
