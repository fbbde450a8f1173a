// Judges the applications of a repository, those of each cluster together.
import { nameOf } from '../../../../core/api/meta/object.ts';
import { acceptsFinding } from '../acceptance.ts';
import { applicationOf } from '../application.ts';
import { changeOf } from '../change.ts';
import { unrenderedUpgrade } from '../deployer-refusals.ts';
import { examinedCountsOf, type ExaminedCounts } from '../examined.ts';
import { findProblems } from '../find-problems.ts';
import type { Acceptance, Finding } from '../finding.ts';
import { identityOf } from '../object-names.ts';
import type { RenderedVersions, KindRulesLookup } from '../renders.ts';
import { withoutSecrets } from '../without-secrets.ts';
import { downgradeIfUncertain } from './doubts.ts';
import { editsOf, type Edit } from './edits.ts';
import {
  findingContextOf,
  isDeployerResource,
  ownerFinder,
  type FindingContext,
} from './finding-context.ts';
import { deletedWithApplication } from './own-rules.ts';
import {
  groupPairsByCluster,
  isChangedAndRendered,
  pairsOf,
  upgradedObjects,
  type RenderedApplicationPair,
} from './pairs.ts';
import { causeLocationOf, declarationLocation } from './places.ts';
import { Removals } from './removals.ts';
import type {
  SourceLocation,
  RenderedApplication,
  ApplicationsByRevision,
} from './rendered-application.ts';
import { repositoryDeployer } from './repository-deployer.ts';
import { checkSettings } from './settings/check-settings.ts';

export interface RepositoryFinding extends Finding {
  readonly application: RenderedApplication;
  readonly place: SourceLocation | undefined;
  /** The repository edits that replace the finding's steps. */
  readonly edits: readonly Edit[];
}

interface Options {
  readonly rulesOf: KindRulesLookup;
  readonly accepted: readonly Acceptance[];
}

/** A name that omits the cluster or namespace matches the application in all of them. */
export function matchesApplicationName(
  { name, declaration }: RenderedApplication,
  given: string,
): boolean {
  const isOfDeclaration = declaration !== undefined && nameOf(declaration) === given;
  return name === given || name.startsWith(`${given} (`) || isOfDeclaration;
}

export function judgeApplications(
  revisions: ApplicationsByRevision,
  { rulesOf, accepted }: Options,
) {
  const pairs = pairsOf(revisions);
  const removals = new Removals(pairs);
  const hasBase = revisions.previous !== undefined;
  // A parent in one cluster can delete an unchanged application of another.
  const isAffected = (pair: RenderedApplicationPair) =>
    isChangedAndRendered(pair) || removals.of(pair).length > 0;
  const groups = groupPairsByCluster(pairs)
    .filter((group) => group.some(isAffected))
    .map((group) => {
      const deployer = repositoryDeployer(group, removals);
      const change = changeOf(rendersOf(group, hasBase), rulesOf, deployer);
      const ownerOf = ownerFinder(group);
      const rules = { 'pvc-deleted-on-uninstall': deletedWithApplication(ownerOf) };
      const surroundings = { change, ownerOf, removed: deployer.removed };
      const cases = withoutSecrets(findProblems(change, accepted, rules), change).flatMap(
        (finding) => findingContextOf(finding, surroundings) ?? [],
      );
      const unrendered = group.filter(isChangedAndRendered).flatMap((pair): FindingContext[] => {
        const { release, namespace, refusal } = pair.next?.chart ?? {};
        const problems = unrenderedUpgrade({ current: [], release, namespace, refusal });
        const findings = problems.map((problem) => ({
          rule: 'upgrade-rejected' as const,
          ...problem,
        }));
        const rest = { change, pair, deletion: undefined, removal: undefined, fields: [] };
        return withoutSecrets(findings, change).map((finding) => ({ finding, ...rest }));
      });
      const findings = findingsOf([...cases, ...unrendered], accepted);
      return {
        change,
        findings,
        examined: examinedIn(group.filter(isChangedAndRendered), hasBase),
      };
    });
  const rank = ({ severity }: Finding) => Number(severity !== 'error');
  return {
    pairs,
    changes: groups.map(({ change }) => change),
    findings: groups
      .flatMap(({ findings }) => findings)
      .concat(hasBase ? ofSettings(pairs, accepted) : [])
      .sort((left, right) => rank(left) - rank(right)),
    examined: groups.map(({ examined }) => examined),
  };
}

/**
 * Merges the objects of a cluster's applications. If two have the same object, the manifest of a
 * changed application wins.
 */
function rendersOf(group: readonly RenderedApplicationPair[], hasBase: boolean): RenderedVersions {
  const all = (listOf: (pair: RenderedApplicationPair) => RenderedVersions['previous']) =>
    group.toReversed().flatMap((pair) => listOf(pair) ?? []);
  const current = all(({ next }) => next?.objects);
  const repeated = all(({ next }) => next?.repeated ?? next?.objects);
  if (hasBase) {
    return {
      previous: all(({ old }) => old?.objects),
      current,
      repeated,
      upgraded: all(upgradedObjects),
    };
  }
  const upgraded = all(({ next }) => next?.chart?.upgraded ?? next?.repeated ?? next?.objects);
  return { current, repeated, upgraded };
}

/**
 * Counts what was examined. Argo CD and Flux declarations are not counted as objects, because each
 * of them is counted as an application.
 */
function examinedIn(pairs: readonly RenderedApplicationPair[], hasBase: boolean): ExaminedCounts {
  const { previous = [], current } = rendersOf(pairs, hasBase);
  const without = (objects: RenderedVersions['current']) =>
    applicationOf(objects.filter((object) => !isDeployerResource(object)));
  const refusal = pairs.map(({ next }) => next?.chart?.refusal).find(Boolean);
  return examinedCountsOf({
    before: without(previous),
    after: without(current),
    renders: { current, refusal },
  });
}

function acceptanceOf(
  finding: Finding,
  { application }: RenderedApplicationPair,
  accepted: readonly Acceptance[],
) {
  const reason = accepted.find(
    (entry) =>
      matchesApplicationName(application, entry.application ?? application.name) &&
      acceptsFinding(entry, finding),
  )?.reason;
  return finding.accepted ?? reason;
}

function findingsOf(
  cases: readonly FindingContext[],
  accepted: readonly Acceptance[],
): RepositoryFinding[] {
  const leavingData = new Set(
    cases
      .filter(({ finding }) => finding.rule === 'data-left-behind')
      .filter(({ finding, pair }) => acceptanceOf(finding, pair, accepted) === undefined)
      .map(({ finding }) => identityOf(finding.object)),
  );
  return cases.map((found) => {
    const finding = downgradeIfUncertain(found);
    const leavesData = leavingData.has(identityOf(finding.object));
    return {
      ...reported(finding, found.pair, accepted),
      place: causeLocationOf(found),
      edits: editsOf({ ...found, finding }, { leavesData }),
    };
  });
}

function reported(
  finding: Finding,
  pair: RenderedApplicationPair,
  accepted: readonly Acceptance[],
) {
  const reason = acceptanceOf(finding, pair, accepted);
  return {
    ...finding,
    ...(reason !== undefined && { accepted: reason }),
    application: pair.application,
  };
}

function ofSettings(
  pairs: readonly RenderedApplicationPair[],
  accepted: readonly Acceptance[],
): RepositoryFinding[] {
  return checkSettings(pairs).map(({ pair, how, place: given, ...rest }) => {
    const found = given ?? declarationLocation(pair.application);
    const place = found && { file: found.file, line: found.line };
    return { ...reported({ ...rest, steps: [] }, pair, accepted), place, edits: [{ how, place }] };
  });
}
