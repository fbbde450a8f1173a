// What a move refuses, asks or warns of: separated members, and a configuration that differs.
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import {
  asDoubt,
  asLoss,
  asWarning,
  needsConsent,
  type Concern,
} from '../../../core/base/pure/concern.ts';
import { concernText } from '../../../core/base/pure/warning.ts';
import { copyConfigLines, differenceText } from './configs.ts';
import type { MoveSettings, Obstacle, PreMoveState } from './pre-move-state.ts';
import { isOfSameRelease, releaseMoveCommand } from './release-parts.ts';

const isSplit = ({ source }: PreMoveState, { isAtOnce }: MoveSettings) =>
  isAtOnce !== true && runningOrdinalsOf(source.set).length > 1;

const LINK_FIRST = 'connect the clusters with `ordinal link` first';

/** Why members that depend on each other would not find each other, and what helps. */
function separationOf({ link, members }: PreMoveState) {
  if (link === 'none') return { cause: 'the clusters are not linked', remedy: LINK_FIRST };
  if (link === 'third-party')
    return {
      cause: "the clusters' Multi-Cluster Services API gives a member another name when it moves",
      remedy: 'use embedded clusters, where `ordinal link` keeps the names',
    };
  if (link === 'names-only' && members.usesPodIps)
    return {
      cause: "they use pod IPs, and the clusters' pod networks overlap",
      remedy: 'give one cluster another --pod-network, so that the link carries those addresses',
    };
  return undefined;
}

/** A part of such members would elect its own leader, or lose its quorum. */
export function separationObstacle(
  survey: PreMoveState,
  settings: MoveSettings,
): Obstacle | undefined {
  const { dependence } = survey.members;
  const separation = separationOf(survey);
  if (!dependence || !separation) return undefined;
  if (settings.isAtOnce !== undefined || !isSplit(survey, settings)) return undefined;
  return {
    message: `the members of ${nameOf(survey.source.set)} depend on each other (${dependence}), but would not find each other during the move, because ${separation.cause}; that can lose acknowledged writes`,
    action: `stop and move them together with --at-once, or ${separation.remedy}. If they can run apart, add --one-by-one`,
  };
}

function releaseMoveOf({ source, target }: PreMoveState): string {
  const { args } = releaseMoveCommand(source.set, [...(target.moveOptions ?? []), '--at-once']);
  return quotedCommand('ordinal', ...args);
}

const BOND_HARM = 'a failover or an election between the two parts can lose acknowledged writes';

/** A link does not help, because the other part sees this one fail. It holds for one member too. */
export function bondObstacle(survey: PreMoveState, settings: MoveSettings): Obstacle | undefined {
  const { bond } = survey.members;
  if (!bond || settings.isAtOnce !== undefined) return undefined;
  const alone = 'move this set alone, add --at-once or --one-by-one';
  return {
    message: `${bond.cause}, and ${BOND_HARM}`,
    action: bond.isInRelease
      ? `move them together with ${releaseMoveOf(survey)}. To ${alone}`
      : `stop the clients until both parts have moved. To ${alone}`,
  };
}

function bondConcern(survey: PreMoveState, settings: MoveSettings): Concern[] {
  const { bond } = survey.members;
  if (!bond || (bond.isInRelease && settings.isOfRelease)) return [];
  const together = bond.isInRelease ? `; ${releaseMoveOf(survey)} moves them together` : '';
  return [asWarning('bond', `${bond.cause}, and ${BOND_HARM}${together}`)];
}

function replicasConcern(survey: PreMoveState, settings: MoveSettings): Concern[] {
  const { set } = survey.source;
  const { replicaSets = [] } = survey.members;
  const isInRelease = (other: AnySet) => isOfSameRelease(set, other);
  const behind = replicaSets.filter((other) => !(settings.isOfRelease && isInRelease(other)));
  if (behind.length === 0) return [];
  const together = behind.every(isInRelease)
    ? `; ${releaseMoveOf(survey)} moves them together`
    : '';
  const warning = `the replicas of ${nameOf(set)} are in ${behind.map(nameOf).join(', ')}, and stay behind without their primary${together}`;
  return [asWarning('replicas-stay', warning)];
}

export function concernsOf(survey: PreMoveState, settings: MoveSettings): Concern[] {
  const object = `${survey.source.set.kind}/${nameOf(survey.source.set)}`;
  return [
    separationConcern,
    failoverConcern,
    stateConcern,
    bondConcern,
    replicasConcern,
    configConcern,
  ]
    .flatMap((check) => check(survey, settings))
    .map((concern) => ({ ...concern, object }));
}

const AT_ONCE = { remedy: '--at-once avoids that' };

function separationConcern(survey: PreMoveState, settings: MoveSettings): Concern[] {
  if (!isSplit(survey, settings)) return [];
  const { link, members } = survey;
  const doubts =
    settings.isAtOnce === undefined
      ? [asDoubt('separation', 'the members may not find each other')]
      : [];
  if (link === 'none') {
    const warning = 'members will not find each other by name while they are in both clusters';
    const remedy = 'run `ordinal link` first, or use --at-once';
    return [asWarning('separation', warning, { remedy }), ...doubts];
  }
  if (!members.dependence && !members.namesMember) return [];
  if (link !== 'unknown' && !separationOf(survey)) return [];
  const cause = separationOf(survey)?.cause ?? 'you may not read whether the clusters are linked';
  const depend = members.dependence ? 'depend' : 'may depend';
  const warning = `the members ${depend} on each other, and may not find each other during the move, because ${cause}`;
  return [asWarning('separation', warning, AT_ONCE), ...doubts];
}

/** A link does not prevent this, because the primary is down while it moves. */
function failoverConcern(survey: PreMoveState, settings: MoveSettings): Concern[] {
  const { lossyFailover } = survey.members;
  if (lossyFailover === undefined || !isSplit(survey, settings)) return [];
  const message = `${lossyFailover} may fail over while the primary moves, and a failover can lose the last acknowledged writes`;
  const warning = asWarning('failover', message, AT_ONCE);
  if (settings.isAtOnce !== undefined) return [warning];
  const remedy =
    'stop and move the members together with --at-once, or accept that with --one-by-one';
  return [warning, asLoss('failover', message, { remedy, summary: 'a failover can lose writes' })];
}

/** Members that start together know only from that state which of them has all writes. */
function stateConcern(survey: PreMoveState, settings: MoveSettings): Concern[] {
  const { stateElsewhere: state } = survey.members;
  if (!state || !settings.isAtOnce || runningOrdinalsOf(survey.source.set).length < 2) return [];
  if (state.isInRelease && settings.isOfRelease) return [];
  const remedy = state.isInRelease ? `move both with ${releaseMoveOf(survey)}` : state.remedy;
  const concernOf = settings.isReversal || settings.isResumed ? asWarning : asLoss;
  return [concernOf('state-stays', state.message, { remedy })];
}

export interface ConfigComparison extends Pick<
  PreMoveState,
  'differences' | 'origin' | 'isReturn'
> {
  readonly target: PreMoveState['origin'];
}

/** Says which Secrets and ConfigMaps differ, and how to copy them. */
export function configWarning({
  differences,
  origin,
  target,
}: Omit<ConfigComparison, 'isReturn'>): string | undefined {
  if (differences.length === 0) return undefined;
  const lines = copyConfigLines(differences, { from: origin, to: target });
  return `${differenceText(differences, target.name)}, and the move overwrites nothing, so the data may not fit the passwords or settings there. If ${origin.name} has the right content, copy it as follows, and restart the members that have already started there:${lines}`;
}

/** Before a first move, the user may have prepared other settings in the target on purpose. */
export function configConcern(survey: ConfigComparison, settings: MoveSettings): Concern[] {
  const { origin, target, isReturn } = survey;
  const text = configWarning(survey);
  if (!text) return [];
  const warning = asWarning('different-config', text);
  const differences = survey.differences.filter(({ isKnown }) => !isKnown);
  if (settings.allowsDifferentConfig || differences.length === 0) return [warning];
  const summary = differenceText(differences, target.name);
  if (!isReturn) return [warning, asDoubt('different-config', summary)];
  const lines = copyConfigLines(differences, { from: origin, to: target });
  const message = `${summary}, so the members would return with their present data to other passwords or settings; nothing was changed`;
  const remedy = `to keep the content in ${target.name}, add --allow-different-config. If ${origin.name} has the right content, copy it as follows, and run the move again:${lines}\n`;
  return [warning, asLoss('different-config', message, { remedy, summary })];
}

/** The others are printed only as a question or a refusal. */
export const warningsAmong = (concerns: readonly Concern[]) =>
  concerns.filter((concern) => !needsConsent(concern)).map(concernText);
