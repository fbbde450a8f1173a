// Chooses the findings of `lint` that a command reports before it changes a workload.
import { namespaceOf } from '../../../core/api/meta/object.ts';
import { asLoss, asWarning, type Concern } from '../../../core/base/pure/concern.ts';
import type { Change } from '../../lint/plan/change.ts';
import type { Finding, RuleName } from '../../lint/plan/finding.ts';
import { kindAndNameOf } from '../../lint/plan/object-names.ts';
import { withoutSecrets } from '../../lint/plan/without-secrets.ts';
import { isLostDatabase } from '../../stops/plan/stop-losses.ts';

export interface LintOutcome {
  readonly findings: readonly Finding[];
  readonly change: Change;
}

/** As in a forecast, such as `StatefulSet/web`. */
interface NamedWorkload {
  readonly object: string;
  readonly namespace?: string;
}

/** An error of these rules means that data is deleted, or that pods start without it. */
const OF_LOSS = new Set<RuleName>(['pvc-deleted', 'data-left-behind', 'database-removed']);

/** These mistakes lose data later, so they are printed with their advice. */
const FIRST_MISTAKES = new Set<RuleName>(['pvc-shared', 'data-not-on-pvc', 'replicas-unrelated']);

const isFirstMistake = ({ rule }: Finding) => FIRST_MISTAKES.has(rule);

const losesData = ({ rule, severity, losesData: isMarked }: Finding) =>
  isMarked === true || (severity === 'error' && OF_LOSS.has(rule));

const isWarning = (finding: Finding) =>
  (finding.severity === 'error' || OF_LOSS.has(finding.rule) || isFirstMistake(finding)) &&
  finding.accepted === undefined &&
  // The server has accepted the change, whatever the rules expect.
  finding.rule !== 'upgrade-rejected';

function remarkOf(finding: Finding): Concern {
  const { object, message, rule, steps } = finding;
  const advice = isFirstMistake(finding) && steps[0] ? ` ${steps[0].how}` : '';
  const concernOf = losesData(finding) ? asLoss : asWarning;
  return concernOf(rule, `${message}${advice} [${rule}]`, { object: kindAndNameOf(object) });
}

/** The finding says that the present pods of the workload have a database outside their PVCs. */
const isOfPresentPods = ({ isOfPresentPods: isMarked, object }: Finding, workload: NamedWorkload) =>
  isMarked === true &&
  kindAndNameOf(object) === workload.object.toLowerCase() &&
  namespaceOf(object) === workload.namespace;

export const asksAboutDatabase = ({ findings }: LintOutcome, workload: NamedWorkload) =>
  findings.some((finding) => losesData(finding) && isOfPresentPods(finding, workload));

/** For a workload whose pods were seen to have their databases on their PVCs. */
export const withoutDisproved = (result: LintOutcome, workload: NamedWorkload): LintOutcome => ({
  ...result,
  findings: result.findings.filter((finding) => !isOfPresentPods(finding, workload)),
});

/** An accepted loss counts too, because an acceptance outlasts the change that it was meant for. */
export function lintRemarks(
  result: LintOutcome,
  forecasts: readonly { object: string; losses?: readonly Concern[] }[] = [],
): Concern[] {
  // The forecast names the PVCs that a set deletes, and the pods that lose their database.
  const isForecast = ({ rule, object, isOfScaleDown }: Finding) =>
    isOfScaleDown === true ||
    (rule === 'data-not-on-pvc' &&
      forecasts.some(
        (forecast) =>
          forecast.object.toLowerCase() === kindAndNameOf(object) &&
          forecast.losses?.some(isLostDatabase),
      ));
  const own = result.findings.filter((finding) => !isForecast(finding));
  const findings = withoutSecrets(own, result.change);
  return findings.filter((finding) => losesData(finding) || isWarning(finding)).map(remarkOf);
}
