// Judges the rendered applications of a GitOps repository, and makes a report of the result.
import { createHash } from 'node:crypto';
import { namespaceOf } from '../../core/api/meta/object.ts';
import { builtInRules } from './lint-objects.ts';
import { totalOf } from './plan/examined.ts';
import { kindAndNameOf } from './plan/object-names.ts';
import {
  acceptanceForUnexamined,
  unusedAcceptEntries,
  type AcceptOptions,
  type ApplicationOutcome,
} from './plan/repository/entries.ts';
import { judgeApplications, type RepositoryFinding } from './plan/repository/judge-applications.ts';
import { unexaminedReasonOf, repairedApplicationIds } from './plan/repository/pairs.ts';
import type { ApplicationsByRevision } from './plan/repository/rendered-application.ts';
import { possibleLossFinder } from './plan/repository/unseen-losses.ts';
import { acceptEntryText } from './report/entries.ts';
import {
  stepText,
  type LintReport,
  type WrittenApplication,
  type WrittenFinding,
} from './report/report.ts';

export function lintApplications(
  revisions: ApplicationsByRevision,
  options: AcceptOptions = {},
): LintReport {
  const { accepted = [] } = options;
  const { pairs, findings, examined } = judgeApplications(revisions, {
    rulesOf: builtInRules,
    accepted,
  });
  const mayLoseData = possibleLossFinder(revisions);
  const repaired = new Set(repairedApplicationIds(revisions));
  const changed = pairs
    .filter(({ isChanged }) => isChanged)
    .map(({ application, failure, ...pair }) => {
      const reason = failure ?? unexaminedReasonOf(pair);
      const isAtRisk = reason !== undefined && mayLoseData(application.id);
      const from = isAtRisk ? versionOf(application.id, revisions) : undefined;
      const entry =
        reason === undefined ? undefined : acceptanceForUnexamined(application, from, options);
      return { application, reason, from, entry };
    });
  const isUpgrade = revisions.previous !== undefined;
  const unused = unusedAcceptEntries(options, { findings, changed, isUpgrade });
  return {
    findings: findings.filter((finding) => finding.accepted === undefined).map(writeFinding),
    accepted: findings.flatMap((finding) =>
      finding.accepted === undefined ? [] : { ...writeFinding(finding), reason: finding.accepted },
    ),
    examined: totalOf(examined),
    applications: changed.map((change) => ({
      ...writeApplication(change),
      ...(repaired.has(change.application.id) && { brokenBase: true as const }),
    })),
    ...(isUpgrade && { compared: true }),
    ...(unused.length > 0 && { unusedEntries: unused.map(acceptEntryText) }),
  };
}

/**
 * A digest of the application's previous version. Merging other pull requests leaves it unchanged,
 * but merging this one changes it.
 */
function versionOf(id: string, { previous = [] }: ApplicationsByRevision): string {
  const old = previous.find((application) => application.id === id);
  const version = JSON.stringify([id, old?.parent, old?.targets?.(), old?.files?.()]);
  return createHash('sha256').update(version).digest('hex').slice(0, 12);
}

const MAY_LOSE_DATA = 'The change may uninstall it or delete its data.';

function writeApplication({
  application,
  reason,
  from,
  entry,
}: ApplicationOutcome): WrittenApplication {
  const { name, deployer, comparedWith } = application;
  const named = { name, deployer, ...(comparedWith !== undefined && { comparedWith }) };
  if (reason === undefined) return { ...named, examined: true };
  if (entry) return { ...named, examined: false, reason, accepted: entry.reason };
  if (from === undefined) return { ...named, examined: false, reason };
  const warning = `${reason.replace(/\.$/, '')}. ${MAY_LOSE_DATA}`;
  return { ...named, examined: false, reason: warning, from };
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
    object: kindAndNameOf(object),
    ...(namespace !== '' && { namespace }),
    application: application.name,
    ...place,
    message,
    fix: steps.map(stepText).join('\n'),
    steps,
    ...(finding.from !== undefined && { from: finding.from }),
    ...(isUnchanged && { unchanged: true }),
  };
}
