// The part of major-version that is about custom resources, where the operator affects the outcome.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  fieldsAt,
  conditionHolds,
  operatedVersionOf,
  scalarText,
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
  parseVersion,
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
  const reaction = operator.guardsVersion ? guardReaction(pair, { verdict, from, to, own }) : own;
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

interface VersionChange {
  readonly verdict: UpgradeVerdict;
  readonly from: Version;
  readonly to: Version;
  /** What the catalog says about the operator. */
  readonly own: OperatorReaction | undefined;
}

/** Such an operator goes by the data's compatibility version, which the manifests may show. */
function guardReaction(
  { old, next }: OperatedChange,
  { verdict, from, to, own }: VersionChange,
): OperatorReaction | undefined {
  const [present, wanted] = [old, next].map(compatibilityVersionOf);
  // It changes the compatibility version first if both releases support the new one.
  const changesFirst = wanted !== undefined && supports(from, wanted) && supports(to, wanted);
  if (present !== undefined && !supports(to, present) && !changesFirst) {
    const effect = `rejects that while the data has the featureCompatibilityVersion ${present}`;
    return { ...own, severity: 'error', effect };
  }
  if (own || !verdict.isCertain) return own;
  if (verdict.kind !== 'unprepared') return OPERATOR_REJECTS;
  return {
    severity: 'warning',
    effect: `carries that out if the data has the featureCompatibilityVersion ${from[0]}.0, and otherwise changes no member`,
    advice: 'Take a backup first, because it is the only supported way back.',
  };
}

function compatibilityVersionOf(object: KubernetesObject): string | undefined {
  const [value] = fieldsAt(object, 'spec.featureCompatibilityVersion').values();
  const text = scalarText(value) ?? '';
  return /^\d+\.\d$/.test(text) ? text : undefined;
}

/** MongoDB 8.0 opens the data of 7.x and 8.0, and 8.3 only that of 8.x. */
function supports(release: Version, compatibilityVersion: string): boolean {
  const [major = 0, minor = 0] = release;
  const [dataMajor = 0] = parseVersion(compatibilityVersion);
  return dataMajor >= (minor > 0 ? major : major - 1) && !isBefore(release, compatibilityVersion);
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
