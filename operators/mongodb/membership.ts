// Plans the way from the current replica set configuration to the desired one. MongoDB accepts one
// change of the votes at a time, and no change may cost the replica set its majority.
import { isHealthy, type MemberConfig } from './member-report.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { desiredOrdinals, hostOf, memberType } from './names.ts';

/** MongoDB's limit. */
const MAX_VOTERS = 7;

export interface Membership {
  readonly mongodb: MongoDB;
  readonly members: readonly MemberConfig[];
  readonly primaryHost: string;
  /** The state of each host, as the primary sees it. */
  readonly states: ReadonlyMap<string, string>;
  /** The ordinals that can be added: they are empty, or their data fit the primary's. */
  readonly joinable: readonly number[];
}

export interface MembershipChange {
  /** In the imperative, such as "remove shop-2". */
  readonly description: string;
  /** The members of the new configuration. If absent, the change is a step-down of the primary. */
  readonly members?: readonly MemberConfig[];
  /** False if the replica set would be left without a primary. */
  readonly isSafe: boolean;
}

/** A member as it joins. It gets its vote once it has the data, unless it is an arbiter. */
export function newMember(
  mongodb: MongoDB,
  ordinal: number,
  existing: readonly MemberConfig[],
): MemberConfig {
  const type = memberType(ordinal);
  return {
    _id: Math.max(-1, ...existing.map(({ _id }) => _id)) + 1,
    host: hostOf(mongodb, ordinal),
    votes: type === 'arbiters' ? 1 : 0,
    priority: 0,
    hidden: type === 'hidden' || type === 'delayed',
    arbiterOnly: type === 'arbiters',
    secondaryDelaySecs: type === 'delayed' ? mongodb.spec.delaySeconds : 0,
  };
}

/** The most urgent safe change. If none is safe, the most urgent unsafe one. */
export function nextMembershipChange(membership: Membership): MembershipChange | undefined {
  const targets = targetsOf(membership);
  // Votes are granted before any are taken away.
  const changes = [
    ...removals(membership, targets, isIpAddress),
    ...grantedVotes(membership, targets),
    ...additions(membership, targets),
    ...changedSettings(membership, targets),
    ...removals(membership, targets, () => true),
    ...(targets.get(membership.primaryHost)?.priority
      ? revokedVotes(membership, targets)
      : [stepDown(membership, targets)]),
  ];
  return changes.find(({ isSafe }) => isSafe) ?? changes[0];
}

/** The desired settings of the configured members that stay, by host. */
type Targets = ReadonlyMap<string, MemberConfig>;

function targetsOf(membership: Membership): Targets {
  const { mongodb, members } = membership;
  const staying = desiredOrdinals(mongodb).flatMap((ordinal) => {
    const defaults = newMember(mongodb, ordinal, []);
    const current = members.find(({ host }) => host === defaults.host);
    return current ? [{ ...current, ...defaults, _id: current._id }] : [];
  });
  const voters = chooseVoters(membership, staying);
  return new Map(
    staying.map((member) => [
      member.host,
      voters.includes(member) ? { ...member, votes: 1, priority: member.hidden ? 0 : 1 } : member,
    ]),
  );
}

/** Chooses the data-bearing voters so that the number of votes is odd and changes are few. */
function chooseVoters(membership: Membership, staying: readonly MemberConfig[]): MemberConfig[] {
  const { mongodb, members, primaryHost, states } = membership;
  const votesNow = (host: string) =>
    members.some((config) => config.host === host && config.votes > 0);
  // A delayed voter would make majority writes wait for its delay.
  const candidates = staying
    .filter(({ arbiterOnly, secondaryDelaySecs }) => !arbiterOnly && secondaryDelaySecs === 0)
    .filter(({ host }) => votesNow(host) || isHealthy(states.get(host)));
  const preferences = ({ host, hidden }: MemberConfig) => [
    !hidden,
    host === primaryHost,
    votesNow(host),
    isHealthy(states.get(host)),
  ];
  const rank = (member: MemberConfig) =>
    preferences(member).reduce((sum, isMet) => sum * 2 + Number(isMet), 0);

  const { arbiters } = mongodb.spec;
  const most = Math.min(candidates.length, MAX_VOTERS - arbiters);
  const count = (most + arbiters) % 2 === 1 ? most : most - 1;
  return candidates.toSorted((a, b) => rank(b) - rank(a)).slice(0, Math.max(1, count));
}

const isIpAddress = (host: string) => /^[\d.]+:|^\[/.test(host);
const shortName = (host: string) => (isIpAddress(host) ? host : host.replace(/\..*/, ''));
const countVotes = (members: readonly MemberConfig[]) =>
  members.filter(({ votes }) => votes > 0).length;

function reconfiguration(
  { states }: Membership,
  description: string,
  members: readonly MemberConfig[],
): MembershipChange {
  const healthy = members.filter(({ host }) => isHealthy(states.get(host)));
  return { description, members, isSafe: countVotes(healthy) * 2 > countVotes(members) };
}

/** The change that adds a member or replaces its settings. */
function putMember(membership: Membership, verb: string, member: MemberConfig): MembershipChange {
  const others = membership.members.filter(({ host }) => host !== member.host);
  return reconfiguration(membership, `${verb} ${shortName(member.host)}`, [...others, member]);
}

/**
 * The changes that remove unwanted members whose host passes `matches`. The caller removes hosts
 * that are IP addresses first, because such a host may be a pod that must be added by DNS name.
 */
function removals(membership: Membership, targets: Targets, matches: (host: string) => boolean) {
  const { members, primaryHost } = membership;
  return members
    .filter(({ host }) => !targets.has(host) && host !== primaryHost && matches(host))
    .toReversed()
    .map((leaving) => {
      const remaining = members.filter((member) => member !== leaving);
      return reconfiguration(membership, `remove ${shortName(leaving.host)}`, remaining);
    });
}

function additions(membership: Membership, targets: Targets): MembershipChange[] {
  const { mongodb, members, joinable } = membership;
  const votes = countVotes(members);
  const needsArbiter = votes % 2 === 0 && votes < MAX_VOTERS;
  return desiredOrdinals(mongodb)
    .filter((ordinal) => joinable.includes(ordinal))
    .map((ordinal) => newMember(mongodb, ordinal, members))
    .filter(({ host, arbiterOnly }) => !targets.has(host) && (!arbiterOnly || needsArbiter))
    .map((member) => putMember(membership, 'add', member));
}

/** Returns the desired member settings for which `matches(target, current)` is true. */
function targetsWhere(
  { members }: Membership,
  targets: Targets,
  matches: (target: MemberConfig, current: MemberConfig) => boolean,
): MemberConfig[] {
  return members.flatMap((current) => {
    const target = targets.get(current.host);
    return target && matches(target, current) ? [target] : [];
  });
}

function grantedVotes(membership: Membership, targets: Targets): MembershipChange[] {
  if (countVotes(membership.members) >= MAX_VOTERS) return [];
  const gaining = targetsWhere(membership, targets, (target, now) => target.votes > now.votes);
  // The priority is raised in a second step, because with an arbiter MongoDB refuses to change the
  // vote and the priority at once.
  return gaining.map((target) =>
    putMember(membership, 'give a vote to', { ...target, priority: 0 }),
  );
}

function revokedVotes(membership: Membership, targets: Targets): MembershipChange[] {
  const losing = targetsWhere(membership, targets, (target, now) => target.votes < now.votes);
  return losing.map((target) => putMember(membership, 'take the vote from', target));
}

function changedSettings(membership: Membership, targets: Targets): MembershipChange[] {
  const differs = (target: MemberConfig, now: MemberConfig) =>
    target.votes === now.votes && JSON.stringify(target) !== JSON.stringify(now);
  return targetsWhere(membership, targets, differs)
    .filter(({ host, priority }) => host !== membership.primaryHost || priority > 0)
    .map((target) => putMember(membership, 'update the settings of', target));
}

/**
 * Plans the primary's step-down. It is safe only if a healthy member stays electable, because
 * otherwise each successor would have to step down in turn.
 */
function stepDown(
  { members, primaryHost, states }: Membership,
  targets: Targets,
): MembershipChange {
  const hasSuccessor = members.some(
    ({ host, priority }) =>
      priority > 0 && (targets.get(host)?.priority ?? 0) > 0 && isHealthy(states.get(host)),
  );
  return { description: `step down the primary ${shortName(primaryHost)}`, isSafe: hasSuccessor };
}
