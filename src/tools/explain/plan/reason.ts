// What an explanation is made of: plain data. `C` is what a command is: structured while it is
// decided, text for a shell in what is printed.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Command } from './command.ts';

/** `{ how: 'delete it:', commands: ['kubectl delete pod/web-2 -n shop'] }`. */
export interface Step<C = Command> {
  readonly how: string;
  /** They do it, or show more. */
  readonly commands: readonly C[];
}

/** Something that is waited for. */
export interface Reason<C = Command> {
  /** One word for programs: `ImageNotPulled`. */
  readonly reason: string;
  /** What is waited for. */
  readonly message: string;
  /** Since when, as far as the objects tell. */
  readonly since?: string;
  /** The object that has to change first, when it is another one: `Pod/web-0`. */
  readonly waitsFor?: string;
  /** The object whose reason it is, when that is a part of the one explained: `Pod/api-5c7`. */
  readonly about?: string;
  /** What a program that has crashed said last, the oldest line first. */
  readonly lastLines?: readonly string[];
  /** Who or what opens it; what has to be done in this order. */
  readonly opens: readonly Step<C>[];
  /** When it opens without anybody. */
  readonly opensAt?: string;
  /** True when nobody has to do anything. */
  readonly byItself: boolean;
  /** The pod is as its template wants it: another template is the remedy. */
  readonly ofTemplate?: true;
}

/** A member of a set, or some beside each other for which the same is true. */
export interface MemberReport<C = Command> {
  /** `Pod/web-2`; of several the first. */
  readonly object: string;
  readonly ordinals: { readonly first: number; readonly last: number };
  readonly state: MemberState;
  readonly since?: string;
  readonly waits: readonly Reason<C>[];
}

export type MemberState = 'ready' | 'not ready' | 'pending' | 'missing' | 'terminating' | 'ended';

/**
 * The worst first. `down`: it does not do its work until somebody acts; `degraded`: it does, or a
 * part of it, but somebody has to act; `waiting`: it gets there by itself.
 */
export const SEVERITIES = ['down', 'degraded', 'waiting', 'well'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** What one object and its parts wait for. */
export interface Explanation<C = Command> {
  /** `StatefulSet/web`, `Pod/api-5c7`, `PersistentVolumeClaim/data-web-2`. */
  readonly object: string;
  /** Empty for nodes and definitions. */
  readonly namespace: string;
  readonly severity: Severity;
  /** How it is, in a few words. */
  readonly summary: string;
  /** What the object itself waits for. */
  readonly waits: readonly Reason<C>[];
  /** Of a StatefulSet, by ordinal. */
  readonly members: readonly MemberReport<C>[];
  /** What is good to know, and no fault. */
  readonly notes?: readonly string[];
  /** What the reader has no right to see; reasons may lie there. */
  readonly unread: readonly string[];
}

/** An explanation as far as facts tell. */
export type Explained = Omit<Explanation, 'unread'>;

/** `works`: some of it does what it is there for. */
export function severityOf(waits: readonly Reason[], works: boolean): Severity {
  if (waits.length === 0) return 'well';
  if (waits.every(({ byItself }) => byItself)) return 'waiting';
  return works ? 'degraded' : 'down';
}

interface Findings {
  readonly summary: string;
  readonly waits: readonly Reason[];
  readonly works: boolean;
  readonly notes?: readonly string[];
}

/** Of an object that has no members. */
export function explained(object: KubernetesObject, findings: Findings): Explained {
  const { summary, waits, works, notes = [] } = findings;
  return {
    object: `${object.kind}/${nameOf(object)}`,
    namespace: namespaceOf(object),
    severity: severityOf(waits, works),
    summary,
    waits,
    members: [],
    ...(notes.length > 0 ? { notes } : {}),
  };
}

/** The reason of a part, reported for the whole. `name`: `pod api-5c7 and 2 more`. */
export function reasonAbout(part: KubernetesObject, name: string, reason: Reason): Reason {
  const about = reason.about ?? `${part.kind}/${nameOf(part)}`;
  return { ...reason, about, message: `${name}: ${reason.message}` };
}

interface ReasonParts extends Partial<Omit<Reason, 'since' | 'opens' | 'opensAt'>> {
  readonly message: string;
  readonly opens: string;
  readonly commands?: readonly Command[];
  readonly since?: string | undefined;
  readonly opensAt?: string | undefined;
}

/** Fills in what is not said: somebody has to act, and no command is known. */
export function makeReason(reason: string, parts: ReasonParts): Reason {
  const { since, opens, commands = [], opensAt, ...rest } = parts;
  return {
    reason,
    byItself: false,
    ...rest,
    opens: [{ how: opens, commands }],
    ...(since === undefined ? {} : { since }),
    ...(opensAt === undefined ? {} : { opensAt }),
  };
}

/** `1 node`, `3 nodes`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

const NAMED_MAX = 5;

/** `a, b, c, d, e and 7 more`. */
export function listed(names: readonly (string | number)[]): string {
  const more = names.length - NAMED_MAX;
  return `${names.slice(0, NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
