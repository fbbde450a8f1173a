// Applies all rules, and marks the findings that the user has accepted.
import { ACCEPT_ANNOTATION } from '../../catalog/plan/data/data-outside.ts';
import { acceptsFinding } from './acceptance.ts';
import { changeOf, withoutUpgrade, type Change, type Rule } from './change.ts';
import {
  RULE_NAMES,
  type Acceptance,
  type Finding,
  type Problem,
  type RuleName,
} from './finding.ts';
import { identityOf } from './object-names.ts';
import { RULE_TRAITS } from './rule-traits.ts';
import { backupRenamed } from './rules/backup-renamed.ts';
import { budgetsOverlap } from './rules/budgets-overlap.ts';
import { crdDeleted } from './rules/crd-deleted.ts';
import { dataLeftBehind } from './rules/data-left-behind.ts';
import { dataNotOnPvc } from './rules/data-not-on-pvc.ts';
import { databaseRemoved } from './rules/database-removed.ts';
import { evictionBlocked } from './rules/eviction-blocked.ts';
import { filesDeleted } from './rules/files-deleted.ts';
import { imageReplaced } from './rules/image-replaced.ts';
import { majorVersionRule } from './rules/major-version.ts';
import { membersRemoved } from './rules/members-removed.ts';
import { modeRejected } from './rules/mode-rejected.ts';
import { nameTooLong } from './rules/name-too-long.ts';
import { namespaceDeleted } from './rules/namespace-deleted.ts';
import { floatingTag, keysLostOnStop } from './rules/next-start.ts';
import { noReadinessProbe } from './rules/no-readiness-probe.ts';
import { objectMissing } from './rules/object-missing.ts';
import { objectTooLarge } from './rules/object-too-large.ts';
import { operatorStorageRule } from './rules/operator-storage.ts';
import { pvcDeletedOnRollback } from './rules/pvc-deleted-on-rollback.ts';
import { pvcDeletedOnUninstall } from './rules/pvc-deleted-on-uninstall.ts';
import { pvcDeleted } from './rules/pvc-deleted.ts';
import { pvcNeverBound } from './rules/pvc-never-bound.ts';
import { pvcShared } from './rules/pvc-shared.ts';
import { replicasUnrelated } from './rules/replicas-unrelated.ts';
import { rollingUpdateOnRwo } from './rules/rolling-update-on-rwo.ts';
import { secretNeedsLookup } from './rules/secret-needs-lookup.ts';
import { secretRegenerated } from './rules/secret-regenerated.ts';
import { unknownField } from './rules/unknown-field.ts';
import { upgradeRejected } from './rules/upgrade-rejected.ts';
import { userChanged } from './rules/user-changed.ts';
import { valueIgnored } from './rules/value-ignored.ts';
import { versionInImmutableField } from './rules/version-in-immutable-field.ts';

const IMPLEMENTATIONS: Record<RuleName, Rule> = {
  'pvc-deleted': pvcDeleted,
  'namespace-deleted': namespaceDeleted,
  'crd-deleted': crdDeleted,
  'data-left-behind': dataLeftBehind,
  'upgrade-rejected': upgradeRejected,
  'unknown-field': unknownField,
  'object-missing': objectMissing,
  'major-version': majorVersionRule,
  'image-replaced': imageReplaced,
  'user-changed': userChanged,
  'mode-rejected': modeRejected,
  'files-deleted': filesDeleted,
  'database-removed': databaseRemoved,
  'members-removed': membersRemoved,
  'operator-storage': operatorStorageRule,
  'name-too-long': nameTooLong,
  'pvc-never-bound': pvcNeverBound,
  'secret-regenerated': secretRegenerated,
  'backup-renamed': backupRenamed,
  'value-ignored': valueIgnored,
  'pvc-deleted-on-rollback': pvcDeletedOnRollback,
  'secret-needs-lookup': secretNeedsLookup,
  'rolling-update-on-rwo': rollingUpdateOnRwo,
  'pvc-shared': pvcShared,
  'replicas-unrelated': replicasUnrelated,
  'data-not-on-pvc': dataNotOnPvc,
  'keys-lost-on-stop': keysLostOnStop,
  'floating-tag': floatingTag,
  'object-too-large': objectTooLarge,
  'eviction-blocked': evictionBlocked,
  'budgets-overlap': budgetsOverlap,
  'no-readiness-probe': noReadinessProbe,
  'pvc-deleted-on-uninstall': pvcDeletedOnUninstall,
  'version-in-immutable-field': versionInImmutableField,
};

type Rules = Partial<Record<RuleName, Rule>>;

function problemsOf(
  rule: RuleName,
  change: Change,
  { toItself, rules }: { toItself: Change | undefined; rules: Rules },
): Problem[] {
  const find = rules[rule] ?? IMPLEMENTATIONS[rule];
  if (toItself && RULE_TRAITS[rule].isOfEachUpgrade) {
    return find(toItself).map(({ object, message, steps }) => ({
      severity: 'warning',
      object,
      message: `This happens in each upgrade. ${message}`,
      steps,
    }));
  }
  const problems = doubtsPrevious(change) ? find(change).map(withoutCommands) : find(change);
  const isOpen = ({ severity, isUnchanged }: Problem) =>
    severity === 'warning' && isUnchanged === undefined;
  if (!change.renders.previous || !problems.some(isOpen)) return problems;
  const standing = new Set(find(withoutUpgrade(change)).map(({ object }) => identityOf(object)));
  return problems.map((problem) =>
    isOpen(problem) && standing.has(identityOf(problem.object))
      ? { ...problem, isUnchanged: true }
      : problem,
  );
}

/** The general rules that `database-removed` supersedes for the same object. */
const ABOUT_REMOVAL = new Set<RuleName>(['pvc-deleted', 'data-left-behind']);

function withoutRepetitions(findings: readonly Finding[]): Finding[] {
  const removed = new Set(
    findings.flatMap(({ rule, object }) => (rule === 'database-removed' ? identityOf(object) : [])),
  );
  return findings.filter(
    ({ rule, severity, object }) =>
      severity === 'error' || !ABOUT_REMOVAL.has(rule) || !removed.has(identityOf(object)),
  );
}

/** Adds the reason for which the user accepts the problem, if there is one. */
export function findingOf(
  rule: RuleName,
  problem: Problem,
  { change, accepted }: { change: Change; accepted: readonly Acceptance[] },
): Finding {
  const identity = identityOf(problem.object);
  const reason = [
    ...[problem.object, change.after.objects.get(identity), change.live.get(identity)].map(
      (object) => object?.metadata.annotations?.[`${ACCEPT_ANNOTATION}${rule}`],
    ),
    accepted.find(
      (acceptance) =>
        acceptance.application === undefined && acceptsFinding(acceptance, { rule, ...problem }),
    )?.reason,
  ].find((text) => typeof text === 'string' && text.trim() !== '');
  return { rule, ...problem, ...(reason === undefined ? {} : { accepted: reason }) };
}

/** Errors come first. `rules` take the place of the usual ones. */
export function findProblems(
  change: Change,
  accepted: readonly Acceptance[],
  rules: Rules = {},
): Finding[] {
  const { renders, rulesOf } = change;
  const isAlone = !renders.previous && (renders.upgraded ?? renders.refusal) !== undefined;
  const itself = { ...renders, previous: renders.current, previousCrds: renders.crds };
  const toItself = isAlone ? changeOf(itself, rulesOf, change.deployer) : undefined;
  const findings = RULE_NAMES.flatMap((rule) =>
    problemsOf(rule, change, { toItself, rules }).map((problem) =>
      findingOf(rule, problem, { change, accepted }),
    ),
  );
  const rank = ({ severity }: Finding) => (severity === 'error' ? 0 : 1);
  return withoutRepetitions(findings).toSorted((left, right) => rank(left) - rank(right));
}

/**
 * Whether the previous chart was rendered with values that it does not read. The installed release
 * then probably differs from that render.
 */
const doubtsPrevious = ({ renders }: Change) => (renders.unreadValues?.byPrevious.length ?? 0) > 0;

/** Removes the commands, which must not rely on a doubtful render. */
function withoutCommands(problem: Problem): Problem {
  const { solved: _solved, steps, ...rest } = problem;
  if (!steps.some(({ commands }) => commands)) return problem;
  const how = 'Give the installed values with --previous-values to get the commands for this.';
  return { ...rest, steps: [...steps.filter(({ commands }) => !commands), { how }] };
}
