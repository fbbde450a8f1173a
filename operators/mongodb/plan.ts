// What is to be done next for a MongoDB, and in words what it waits for.
import { findCondition, ordinalsOf, type OrdinalSet, type Pod, type Waiting } from 'ordinalset';
import type { Document } from './bson.ts';
import { isInStep, type Config, type Report } from './look.ts';
import { forcedMembers, newMember, nextChange } from './membership.ts';
import type { MongoDB } from './mongodb-kind.ts';
import { hostOf, nameOf, ordinalOf, purposeOf, REPLICA_SET, wantedOrdinals } from './objects.ts';

export interface Facts {
  readonly mongodb: MongoDB;
  readonly set: OrdinalSet | undefined;
  readonly pods: Map<number, Pod>;
  readonly reports: Map<number, Report>;
  /** Why the others give none. */
  readonly silent: Map<number, string>;
}

/** `command` ends it, when it is said to the member `to`. */
export type Step = Waiting & { readonly command?: Document; readonly to?: number };

const REPAIR = 'databases.ordinal.dev/repair';
const STEP_DOWN = { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 10 };
const BACKUP_LAG_SECONDS = 30;

/** Two may think so for a moment. -1: nobody. */
export function primaryOf({ reports }: Facts): number {
  const leading = [...reports].filter(([, { state }]) => state === 'PRIMARY');
  const newer = (a: Report, b: Report) =>
    (b.config?.version ?? 0) - (a.config?.version ?? 0) || (b.term ?? 0) - (a.term ?? 0);
  return leading.toSorted(([, a], [, b]) => newer(a, b))[0]?.[0] ?? -1;
}

/** Those with data, the one with the newest first. */
function byNewest({ reports }: Facts) {
  const known = [...reports].flatMap(([at, { newest }]) => (newest ? [{ at, newest }] : []));
  known.sort(({ newest: a }, { newest: b }) => b[0] - a[0] || Number(b[1] - a[1]));
  return known.map(({ at, newest }) => ({ at, seconds: Number(newest[1] >> 32n) }));
}

/** A hidden secondary if there is one; the primary only where no other has the data. */
export function backupSource(facts: Facts): number | undefined {
  const [all, primary, { spec }] = [byNewest(facts), primaryOf(facts), facts.mongodb];
  const since = (all.find(({ at }) => at === primary)?.seconds ?? Infinity) - BACKUP_LAG_SECONDS;
  const state = spec.members + spec.hidden === 1 ? 'PRIMARY' : 'SECONDARY';
  const fresh = all.filter(({ at, seconds }) => seconds >= since && purposeOf(at) !== 'delayed');
  const able = fresh.map(({ at }) => at).filter((at) => facts.reports.get(at)?.state === state);
  return able.find((at) => purposeOf(at) === 'hidden') ?? able[0];
}

/** A member keeps its pod and its volume until a majority knows that it has left. */
export function ordinalsFor(facts: Facts): number[] {
  const { mongodb, set, reports, pods } = facts;
  const primary = reports.get(primaryOf(facts));
  const known = primary ? [primary] : [...reports.values()];
  const hosts = known.flatMap(({ config }) => config?.members ?? []).map(({ host }) => host);
  const listed = hosts.flatMap((host) => ordinalOf(mongodb, host) ?? []);
  // A new member that finds no node must not keep the others from beginning.
  const mayHaveData = (at: number) => mongodb.status?.wasInitiated || pods.get(at)?.spec?.nodeName;
  const kept = set && !primary?.isCommitted ? ordinalsOf(set).filter(mayHaveData) : [];
  return [...new Set([...wantedOrdinals(mongodb), ...listed, ...kept])];
}

/** Undefined when all is as it shall be. */
export function plan(facts: Facts): Step | undefined {
  const [{ mongodb, reports }, to] = [facts, primaryOf(facts)];
  const { config, peers = [], isCommitted } = reports.get(to) ?? {};
  if (!config) return withoutPrimary(facts);
  const states = new Map(peers.map(({ name, stateStr }) => [name, stateStr]));
  const primary = peers.find(({ self }) => self)?.name ?? '';
  // Listed under another name, the primary is not added a second time.
  const answering = [...reports.keys()].filter((ordinal) => ordinal !== to);
  const change = nextChange({ mongodb, config, primary, states, answering });
  const troubles = troublesOf(facts, isInStep);
  if (!change) {
    // Votes are given by what the primary sees, which is up to a heartbeat behind.
    const unseen = peers.find(({ stateStr }) => !isInStep(stateStr));
    const message = troubles || (unseen && `for the primary ${unseen.name} is ${unseen.stateStr}`);
    return message ? { reason: 'Waiting', message } : updating(facts, config);
  }
  const { members, words: message, isUnsafe } = change;
  const held = `${message} when a majority is in step${troubles && `: ${troubles}`}`;
  if (isUnsafe || !isCommitted) return { reason: 'Held', message: held };
  const replSetReconfig = { ...config, term: undefined, version: config.version + 1, members };
  return { reason: 'Changing', message, to, command: members ? { replSetReconfig } : STEP_DOWN };
}

function troublesOf({ mongodb, reports, silent }: Facts, isWell: (state: string) => boolean) {
  const troubles = [...new Set([...wantedOrdinals(mongodb), ...silent.keys()])].flatMap((at) => {
    const state = reports.get(at)?.state;
    const said = { STARTUP: 'is not in the set yet', STARTUP2: 'copies the data' }[state ?? ''];
    const words = state ? (said ?? `is ${state}`) : (silent.get(at) ?? 'has no pod yet');
    return state && isWell(state) ? [] : [`${nameOf(mongodb, at)} ${words}`];
  });
  return troubles.join('; ');
}

function updating(facts: Facts, { members }: Config): Step | undefined {
  const [{ mongodb, set, pods }, to, reason] = [facts, primaryOf(facts), 'Updating'];
  const { conditions, observedGeneration, updateRevision, readyReplicas } = set?.status ?? {};
  const progress = findCondition(conditions, 'Progressing');
  const revisionOf = ({ metadata }: Pod) => metadata.labels?.['controller-revision-hash'];
  const old = [...pods].filter(([, pod]) => revisionOf(pod) !== updateRevision).map(([at]) => at);
  const sizes = new Set([pods.size, members.length, readyReplicas, wantedOrdinals(mongodb).length]);
  const isSettled = observedGeneration === set?.metadata.generation && sizes.size === 1;
  const hasHeir = members.filter(({ priority }) => priority > 0).length > 1;
  const message = `${nameOf(mongodb, to)} steps down, to be updated as the last`;
  if (isSettled && hasHeir && old.join() === `${to}`)
    return { reason, message, to, command: STEP_DOWN };
  const isComplete = progress?.reason === 'Complete';
  if (isSettled && isComplete && old.length === 0) return undefined;
  return { reason, message: (!isComplete && progress?.message) || 'the pods follow the members' };
}

function withoutPrimary(facts: Facts): Step {
  const [{ mongodb, reports }, troubles] = [facts, troublesOf(facts, () => true)];
  const { namespace, name, annotations } = mongodb.metadata;
  const configs = [...reports.values()].flatMap(({ config }) => config ?? []);
  const to = byNewest(facts)[0]?.at ?? -1;
  const own = reports.get(to)?.config;
  const forced = own && { ...own, term: undefined, members: forcedMembers(mongodb, to, own) };
  const force = { to, command: { replSetReconfig: forced, force: true } };
  const inside = [...reports].filter(([, { peers }]) => peers).map(([at]) => hostOf(mongodb, at));
  const hosts = configs.flatMap(({ members }) => members.map(({ host }) => host));
  if (inside.length === 0 && hosts.every((host) => ordinalOf(mongodb, host) === undefined)) {
    // Whoever is silent may have the set and its data: a second one is never begun beside it.
    if (troubles) return { reason: 'Waiting', message: troubles };
    if (forced) return { reason: 'Adopting', message: 'the data name other hosts', ...force };
    const members = [{ ...newMember(mongodb, 0, []), votes: 1, priority: 1 }];
    const command = { replSetInitiate: { _id: REPLICA_SET, version: 1, members } };
    return { reason: 'Initiating', message: 'the replica set is begun', to: 0, command };
  }
  const { members, version } = configs.reduce((a, b) => (b.version > a.version ? b : a));
  const voters = members.filter(({ votes }) => votes > 0);
  const here = voters.filter(({ host }) => inside.includes(host)).length;
  const count = `${here} of ${voters.length} voters answer${troubles && ` (${troubles})`}`;
  if (here * 2 > voters.length) return { reason: 'Electing', message: `no primary yet: ${count}` };
  // It names this loss: an annotation that is left behind can't repair the next one.
  const token = `${Math.max(...[...reports.values()].map(({ term = 0 }) => term))}.${version}`;
  const goOn = `go on from ${nameOf(mongodb, to)}, without what only the others have`;
  if (forced && annotations?.[REPAIR] === token)
    return { reason: 'Repairing', message: goOn, ...force };
  const how = `kubectl annotate -n ${namespace} mongodb/${name} --overwrite ${REPAIR}=${token}`;
  const message = `${count}. It heals when they return${forced ? `. To ${goOn}: ${how}` : ''}`;
  return { reason: 'NoMajority', message, needsHelp: true };
}
