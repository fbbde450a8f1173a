// What the planner is given, and a plan in the making. Pure.
import { isPodReady, podTrouble } from 'ordinalset';
import type { OrdinalSet, PersistentVolumeClaim, Pod, Waiting } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { firstNodes, type Ledger } from './ledger.ts';
import { readRing, type readReport } from './node-script.ts';
import { named } from './objects.ts';

export interface Facts {
  readonly cassandra: Cassandra;
  readonly ledger: Ledger;
  readonly sets: readonly OrdinalSet[];
  readonly pods: ReadonlyMap<string, Pod>;
  readonly claims: ReadonlyMap<string, PersistentVolumeClaim>;
  readonly reports: ReadonlyMap<string, ReturnType<typeof readReport>>;
  /** Of nodetool. Each takes a JVM, so it is asked for only when a decision needs it. */
  readonly answers: { readonly status?: string; readonly describecluster?: string };
  readonly nowMs: number;
}

/** Each follows from the ledger that is stored, and may be done twice. */
export type Action = [type: ActionType, node: string, ...words: string[]];
type ActionType = 'order' | 'task' | 'restart' | 'kill' | 'delete-claim' | CqlType;
type CqlType = 'secure' | 'replicate' | 'forget-streams';

/** With `ask` the plan is to be made again, with the answer of that node. */
export type Wait = Waiting & { readonly ask?: [node: string, question: keyof Facts['answers']] };

export function draftOf(facts: Facts) {
  const { cassandra, pods, answers } = facts;
  const ledger = structuredClone(facts.ledger);
  const nodes = Object.keys(ledger.members);
  const ring = answers.status === undefined ? undefined : readRing(answers.status);
  const entry = (node: string) => ring?.find((one) => one.hostId === ledger.members[node]?.hostId);
  const others = (node: string) => nodes.filter((other) => other !== node);
  const isUp = (node: string) => isPodReady(pods.get(node)) && !!ledger.members[node]?.hostId;
  const say = (reason: string, node: string, text: string): Wait => {
    const needsHelp = /Fails|Lost|NoRoom|TooFew/.test(reason);
    return { reason, message: `${named(cassandra, node)} ${text}`, needsHelp };
  };
  /** The first of them that does not work, and why. */
  const down = (among = nodes): Wait | undefined => {
    const node = among.find((one) => !isUp(one));
    if (node === undefined) return undefined;
    const [trouble, member] = [podTrouble(pods.get(node)), ledger.members[node]];
    if (trouble !== undefined) return say('NodeFails', node, trouble);
    if (member?.isEmpty) return say('Replacing', node, `takes the place of ${member.hostId}`);
    if (!member?.hostId) return say('Joining', node, 'starts and joins the ring');
    return say('NodeDown', node, 'is not ready');
  };
  /** Another node answers: this one may be down, or believe what nobody else does. */
  const ask = (about: string, question: keyof Facts['answers']): Wait => {
    const [node, alone] = [others(about).find(isUp), say('NoPeer', about, 'needs another node')];
    return node ? { ...alone, ask: [node, question] } : (down(others(about)) ?? alone);
  };
  /** The first of them that is not up and normal in the eyes of the ring. */
  const unsettled = (among: readonly string[]) => {
    const node = among.find((one) => entry(one)?.state !== 'UN');
    return node ? say('NodeDown', node, `is ${entry(node)?.state ?? 'not'} in the ring`) : null;
  };
  const [spec, actions] = [cassandra.spec, [] as Action[]];
  const known = { ...facts, spec, ledger, nodes, wanted: firstNodes(spec.racks, spec.nodes), ring };
  return { ...known, actions, entry, others, isUp, say, down, ask, unsettled };
}

export type Draft = ReturnType<typeof draftOf>;
