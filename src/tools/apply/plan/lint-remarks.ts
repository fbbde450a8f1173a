// Chooses the findings of `lint` that a command reports before it changes a workload.
import type { Change } from '../../lint/plan/change.ts';
import type { Finding, RuleName } from '../../lint/plan/finding.ts';
import { kindAndNameOf } from '../../lint/plan/object-names.ts';
import { withoutSecrets } from '../../lint/plan/without-secrets.ts';

export interface ObjectMessage {
  /** `statefulset/web`. */
  readonly object: string;
  readonly message: string;
}

/** An error of these rules means that data is deleted, or that pods start without it. */
const OF_LOSS = new Set<RuleName>(['pvc-deleted', 'data-left-behind', 'database-removed']);
/** These find data that the workload loses by itself, so they are printed with their advice. */
const OF_LATER_LOSS = new Set<RuleName>(['data-not-on-pvc', 'pvc-shared']);

const isLoss = ({ rule, severity, losesData }: Finding) =>
  losesData === true || (severity === 'error' && OF_LOSS.has(rule));

const isWarning = ({ rule, severity, accepted }: Finding) =>
  (severity === 'error' || OF_LOSS.has(rule) || OF_LATER_LOSS.has(rule)) &&
  accepted === undefined &&
  // The server has accepted the change, whatever the rules expect.
  rule !== 'upgrade-rejected';

function remarkOf({ object, message, rule, steps }: Finding): ObjectMessage {
  const advice = OF_LATER_LOSS.has(rule) && steps[0] ? ` ${steps[0].how}` : '';
  return { object: kindAndNameOf(object), message: `${message}${advice} [${rule}]` };
}

/** An accepted loss counts too, because an acceptance outlasts the change that it was meant for. */
export function lintRemarks(result: { findings: readonly Finding[]; change: Change }) {
  // The forecast names the PVCs that a set deletes.
  const own = result.findings.filter((one) => !one.isOfScaleDown);
  const findings = withoutSecrets(own, result.change);
  return {
    losses: findings.filter(isLoss).map(remarkOf),
    warnings: findings.filter((one) => !isLoss(one) && isWarning(one)).map(remarkOf),
  };
}
