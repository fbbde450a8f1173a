// Judges the rendered applications of a GitOps repository, and makes a report of the result.
import { namespaceOf } from '../../core/api/meta/object.ts';
import { builtInRules } from './lint-objects.ts';
import { totalOf } from './plan/examined.ts';
import type { Acceptance } from './plan/finding.ts';
import { labelOf } from './plan/object-names.ts';
import {
  isNamed,
  judgeApplications,
  type RepositoryFinding,
} from './plan/repository/judge-applications.ts';
import { gapOf, type Pair } from './plan/repository/pairs.ts';
import type { Revisions } from './plan/repository/rendered-application.ts';
import { unseenLosses } from './plan/repository/unseen-losses.ts';
import {
  stepText,
  type LintReport,
  type WrittenApplication,
  type WrittenFinding,
} from './report/report.ts';

interface Options {
  readonly accepted?: readonly Acceptance[] | undefined;
  /** The applications that need not be examined. */
  readonly acceptedUnexamined?: readonly { application: string; reason: string }[] | undefined;
}

export function lintApplications(revisions: Revisions, options: Options = {}): LintReport {
  const { accepted = [] } = options;
  const { pairs, findings, examined } = judgeApplications(revisions, {
    rulesOf: builtInRules,
    accepted,
  });
  const mayLoseData = unseenLosses(revisions);
  return {
    findings: findings.filter((one) => one.accepted === undefined).map(writeFinding),
    accepted: findings.flatMap((one) =>
      one.accepted === undefined ? [] : { ...writeFinding(one), reason: one.accepted },
    ),
    examined: totalOf(examined),
    applications: pairs
      .filter(({ isChanged }) => isChanged)
      .map((one) => writeApplication(one, mayLoseData, options)),
    ...(revisions.previous && { compared: true }),
  };
}

const MAY_LOSE_DATA =
  'The change may uninstall it or delete its data. If you mean that, accept the rule pvc-deleted for it.';

function writeApplication(
  pair: Pair,
  mayLoseData: (id: string) => boolean,
  options: Options,
): WrittenApplication {
  const { application, failure = gapOf(pair) } = pair;
  const { id, name, deployer } = application;
  if (failure === undefined) return { name, deployer, examined: true };
  // Accepting that an application is not examined does not accept the loss of its data.
  const isAtRisk = mayLoseData(id);
  const entries = isAtRisk
    ? options.accepted?.filter(({ rule, object }) => rule === 'pvc-deleted' && !object)
    : options.acceptedUnexamined;
  const entry = entries?.find((one) => one.application && isNamed(application, one.application));
  const reason = isAtRisk && !entry ? `${failure.replace(/\.$/, '')}. ${MAY_LOSE_DATA}` : failure;
  return { name, deployer, examined: false, reason, ...(entry && { accepted: entry.reason }) };
}

function writeFinding(finding: RepositoryFinding): WrittenFinding {
  const { rule, severity, object, message, application, place, edits, isUnchanged } = finding;
  const steps = edits.map(({ how, place: at }) => ({
    how,
    commands: [],
    ...(at && { file: at.file, line: at.line }),
  }));
  const namespace = namespaceOf(object);
  return {
    rule,
    severity,
    object: labelOf(object),
    ...(namespace !== '' && { namespace }),
    application: application.name,
    ...place,
    message,
    fix: steps.map(stepText).join('\n'),
    steps,
    ...(isUnchanged && { unchanged: true }),
  };
}
