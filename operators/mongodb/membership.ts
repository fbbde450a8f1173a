// From the members that a replica set has to those that it shall have: one change at a time, as
// MongoDB demands, and none that would cost it its majority.
import { isInStep, type Config, type Member } from './look.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { hostOf, purposeOf, wantedOrdinals } from './objects.ts';

const VOTES_MAX = 7;

export interface View {
  readonly mongodb: MongoDB;
  readonly config: Config;
  /** Its host. */
  readonly primary: string;
  /** By hosts, as the primary sees them. */
  readonly states: ReadonlyMap<string, string>;
  /** Ordinals whose mongod answers. */
  readonly answering: readonly number[];
}

export interface Change {
  readonly words: string;
  /** Absent: the primary steps down. */
  readonly members?: readonly Member[];
  /** It is not made: too few of those who would vote then are well. */
  readonly isUnsafe?: boolean;
}

/** As it joins: it gets its vote when it has the data. An arbiter is nothing but a vote. */
export function newMember(mongodb: MongoDB, ordinal: number, others: readonly Member[]): Member {
  const purpose = purposeOf(ordinal);
  return {
    _id: Math.max(-1, ...others.map(({ _id }) => _id)) + 1,
    host: hostOf(mongodb, ordinal),
    votes: Number(purpose === 'arbiters'),
    priority: 0,
    hidden: purpose === 'hidden' || purpose === 'delayed',
    arbiterOnly: purpose === 'arbiters',
    secondaryDelaySecs: purpose === 'delayed' ? mongodb.spec.delaySeconds : 0,
  };
}

/** The members that are there and stay, as they shall be. */
function targets({ mongodb, config, primary, states }: View): Member[] {
  const staying = wantedOrdinals(mongodb).flatMap((ordinal) => {
    const plain = newMember(mongodb, ordinal, []);
    const now = config.members.find(({ host }) => host === plain.host);
    return now ? [{ now, plain: { ...now, ...plain, _id: now._id } }] : [];
  });
  // A delayed member would make every majority wait.
  const able = staying.filter(({ now, plain }) => {
    const hasData = now.votes > 0 || isInStep(states.get(now.host));
    return hasData && !plain.arbiterOnly && plain.secondaryDelaySecs === 0;
  });
  const rank = ({ now, plain }: (typeof able)[number]) =>
    [!plain.hidden, now.host === primary, now.votes > 0, isInStep(states.get(now.host))].join();
  const { arbiters } = mongodb.spec;
  const most = Math.min(able.length, VOTES_MAX - arbiters);
  const count = Math.max(1, (most + arbiters) % 2 === 1 ? most : most - 1);
  const voters = able.toSorted((a, b) => rank(b).localeCompare(rank(a))).slice(0, count);
  const voting = (plain: Member) => ({ ...plain, votes: 1, priority: Number(!plain.hidden) });
  return staying.map((one) => (voters.includes(one) ? voting(one.plain) : one.plain));
}

/** Undefined when there is none to make now. */
export function nextChange(view: View): Change | undefined {
  const changes = [...possibleChanges(view)].map((change) => {
    const voters = change.members?.filter(({ votes }) => votes > 0) ?? [];
    const well = voters.filter(({ host }) => isInStep(view.states.get(host)));
    return { ...change, isUnsafe: voters.length > 0 && well.length * 2 <= voters.length };
  });
  return changes.find(({ isUnsafe }) => !isUnsafe) ?? changes[0];
}

const shortName = (host: string) => (/^[a-z]/.test(host) ? host.replace(/\..*/, '') : host);

/** The most urgent first. Votes are given before any are taken. */
function* possibleChanges(view: View): Generator<Change> {
  const { mongodb, primary, answering, states } = view;
  const { members } = view.config;
  const aims = new Map(targets(view).map((member) => [member.host, member]));
  const votes = members.filter((member) => member.votes > 0).length;
  const change = (member: Member, words: string, to?: Member): Change => ({
    words: `${shortName(member.host)} ${words}`,
    members: [...members.filter(({ host }) => host !== member.host), ...(to ? [to] : [])],
  });
  const leaving = members.filter(({ host }) => !aims.has(host) && host !== primary).toReversed();
  // One that is listed by its address may be a pod of ours, which can't be in it twice.
  for (const member of leaving.filter(({ host }) => /^[\d.]+:|^\[/.test(host))) {
    yield change(member, 'is removed');
  }
  for (const member of members) {
    const aim = aims.get(member.host);
    if (!aim || aim.votes <= member.votes || votes >= VOTES_MAX) continue;
    // Not its priority at once: beside an arbiter, MongoDB refuses that.
    yield change(member, 'gets a vote', { ...aim, priority: 0 });
  }
  for (const ordinal of wantedOrdinals(mongodb).filter((one) => answering.includes(one))) {
    const member = newMember(mongodb, ordinal, members);
    const mayVote = votes % 2 === 0 && votes < VOTES_MAX;
    if (!aims.has(member.host) && (member.votes === 0 || mayVote))
      yield change(member, 'is added', member);
  }
  const differing = members.flatMap((member) => {
    const aim = aims.get(member.host) ?? member;
    const differs = JSON.stringify(aim) !== JSON.stringify(member) && aim.votes <= member.votes;
    return differs ? [{ member, aim }] : [];
  });
  for (const { member, aim } of differing.filter((one) => one.aim.votes === one.member.votes)) {
    if (member.host !== primary || aim.priority > 0) yield change(member, 'gets its settings', aim);
  }
  for (const member of leaving) yield change(member, 'is removed');
  if (!aims.get(primary)?.priority) {
    const heirs = members.filter(({ host, priority }) => priority > 0 && host !== primary);
    if (!heirs.some(({ host }) => isInStep(states.get(host)))) return;
    return yield { words: `${shortName(primary)} steps down` };
  }
  for (const { member, aim } of differing) yield change(member, 'gives up its vote', aim);
}

/** For a set without a majority: only this member votes. The others learn that when they return. */
export function forcedMembers(mongodb: MongoDB, ordinal: number, { members }: Config): Member[] {
  const own = { ...newMember(mongodb, ordinal, members), hidden: false, secondaryDelaySecs: 0 };
  const { _id } = members.find(({ host }) => host === own.host) ?? own;
  const hosts = wantedOrdinals(mongodb).map((one) => hostOf(mongodb, one));
  const others = members.filter((one) => hosts.includes(one.host) && one.host !== own.host);
  return [
    { ...own, _id, votes: 1, priority: 1 },
    ...others.filter((one) => !one.arbiterOnly).map((one) => ({ ...one, votes: 0, priority: 0 })),
  ];
}
