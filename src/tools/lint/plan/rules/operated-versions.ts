// The part of major-version that is about custom resources, where the operator affects the outcome.
import {
  fieldsAt,
  conditionHolds,
  operatedVersionOf,
} from '../../../catalog/plan/operated-store.ts';
import {
  OPERATOR_REJECTS,
  type Operator,
  type OperatorReaction,
} from '../../../catalog/plan/operator.ts';
import {
  adviceFor,
  isBefore,
  judgeVersions,
  versionTexts,
  type UpgradeVerdict,
  type Version,
} from '../../../catalog/plan/versions.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { operatedChanges, type OperatedChange } from '../operated-changes.ts';

export const customResourceVersionRule: Rule = (change) =>
  operatedChanges(change).flatMap((pair) => problemOf(pair, change) ?? []);

function problemOf(pair: OperatedChange, change: Change): Problem | undefined {
  const { database, operator, old, next } = pair;
  const { versions } = database;
  const from = operatedVersionOf(old, pair);
  const to = operatedVersionOf(next, pair);
  if (versions && from && leavesVersionOpen(pair))
    return unpinned(pair, versionTexts(versions, from, from)[0]);
  const verdict = versions && from && to && judgeVersions(versions, from, to);
  if (!versions || !from || !to || !verdict) return undefined;
  const [fromText, toText] = versionTexts(versions, from, to);
  const what = `${database.name} changes from ${fromText} to ${toText}`;
  const keep = { how: `To upgrade the rest now, keep the version at ${fromText}.` };
  const about = { object: next, from: fromText };
  if (!operator) {
    const steps = [keep, { how: 'Look up whether its operator can carry out this change.' }];
    return {
      ...about,
      severity: 'warning',
      message: `${what}, which ${verdict.effect}.`,
      steps,
    };
  }
  const own = verdict.kind === 'downgrade' ? operator.onDowngrade : upgradeReaction(operator, to);
  const reaction =
    own ?? (operator.guardsVersion && verdict.isCertain ? OPERATOR_REJECTS : undefined);
  const advice = { how: reaction?.advice ?? operatedAdvice(pair, verdict) };
  const found = { ...about, steps: [keep, advice] };
  if (reaction) {
    const message = `${what}. ${operator.name} ${reaction.effect}.`;
    return { ...found, severity: reaction.severity, message };
  }
  const help = verdict.isCertain ? helpFor(pair, verdict, change) : undefined;
  const alone = verdict.isCertain ? ` ${operator.name} only replaces the image.` : '';
  return {
    ...found,
    severity: verdict.isCertain && help === undefined ? 'error' : 'warning',
    message: `${what}, which ${verdict.effect}.${help ?? alone}`,
  };
}

function upgradeReaction(operator: Operator, to: Version): OperatorReaction | undefined {
  const { onUpgrade, oldestUpgradeTarget: oldest } = operator;
  if (!isBefore(to, oldest)) return onUpgrade;
  return { ...OPERATOR_REJECTS, advice: `Upgrade to version ${oldest} or later instead.` };
}

const leavesVersionOpen = ({ operator, next }: OperatedChange) =>
  operator?.version?.every((path) => fieldsAt(next, path).size === 0) === true;

const unpinned = ({ database, operator, next }: OperatedChange, version: string): Problem => ({
  severity: 'warning',
  object: next,
  message: `The resource no longer names its version, so ${operator?.name} chooses one. That may not be ${database.name} ${version}, which has written the data.`,
  steps: [{ how: 'Keep the version in the manifest.' }],
});

function operatedAdvice({ database, operator }: OperatedChange, verdict: UpgradeVerdict): string {
  if (verdict.kind === 'downgrade' || !operator?.upgradeKind)
    return adviceFor(verdict, database.versions);
  return `Convert the files with a ${operator.upgradeKind} first, and change the version when it has finished.`;
}

/**
 * Returns a sentence about anything in the manifests that may prepare the data for the new version.
 */
function helpFor(
  { operator, old }: OperatedChange,
  { kind }: UpgradeVerdict,
  { before, after }: Change,
) {
  const { name, prepares, upgradeKind } = operator ?? {};
  if (kind === 'unprepared' && prepares && conditionHolds(prepares, old))
    return ` ${name} was told to prepare it.`;
  const objects =
    kind === 'incompatible' ? [...before.objects.values(), ...after.objects.values()] : [];
  const hasUpgrade = objects.some((object) => object.kind === upgradeKind);
  return hasUpgrade ? ` The ${upgradeKind} must have finished before.` : undefined;
}
