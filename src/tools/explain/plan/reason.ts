// The data types of an explanation. `C` is the command type: structured during planning, and shell
// text in the output.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { type Concern } from '../../../core/base/pure/concern.ts';
import { concernText } from '../../../core/base/pure/warning.ts';
import type { Command } from './command.ts';

/**
 * One step of a remedy, such as `{ how: 'delete it:', commands: ['kubectl delete pod/web-2 -n
 * shop'] }`.
 */
export interface Step<C = Command> {
  readonly how: string;
  /** Commands that perform the step or show more detail. */
  readonly commands: readonly C[];
  /** The step only says that nothing has to be done. It is not written. */
  readonly isIdle?: true;
}

/** One reason why an object waits. */
export interface Reason<C = Command> {
  /** A machine-readable code: `ImageNotPulled`. */
  readonly reason: string;
  /** What is waited for. */
  readonly message: string;
  /** When the wait began, if the objects record that. */
  readonly since?: string;
  /** The object that has to change first, when it is another one: `Pod/web-0`. */
  readonly waitsFor?: string;
  /** The dependent object that the reason is about, such as a Deployment's `Pod/api-5c7`. */
  readonly about?: string;
  /** The last log lines of a crashed container, oldest first. */
  readonly lastLines?: readonly string[];
  /** The steps that resolve the wait, in order. */
  readonly opens: readonly Step<C>[];
  /** When the wait ends without intervention. */
  readonly opensAt?: string;
  /** Whether the wait ends without intervention. */
  readonly byItself: boolean;
  /** The pod template is the cause, so the remedy is to change it. */
  readonly ofTemplate?: true;
  /** The Secret or ConfigMap that the pod lacks, as `secret/login`. It is not written. */
  readonly lacks?: string;
}

/** One member of a set, or a range of adjacent members in the same state. */
export interface MemberReport<C = Command> {
  /** `Pod/web-2`. For a range, its first pod. */
  readonly object: string;
  readonly ordinals: { readonly first: number; readonly last: number };
  readonly state: MemberState;
  readonly since?: string;
  readonly waits: readonly Reason<C>[];
}

export type MemberState = 'ready' | 'not ready' | 'pending' | 'missing' | 'terminating' | 'ended';

/**
 * Worst first. `down`: the object does not work and needs intervention. `degraded`: it works at
 * least partly, but needs intervention. `waiting`: it will recover by itself.
 */
export const SEVERITIES = ['down', 'degraded', 'waiting', 'well'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** A text is only for information. What a reader or a command has to heed is a concern. */
export type Note = string | Concern;

export const isConcern = (note: Note) => typeof note !== 'string';

/** Changes the whole text, with the remedy of a concern. */
export const withText = (note: Note, change: (text: string) => string): Note =>
  isConcern(note)
    ? { ...note, message: change(concernText(note)), remedy: undefined }
    : change(note);

/** What one object and its parts wait for. */
export interface Explanation<C = Command> {
  /** `StatefulSet/web`, `Pod/api-5c7`, `PersistentVolumeClaim/data-web-2`. */
  readonly object: string;
  /** Empty for nodes and CRDs. */
  readonly namespace: string;
  readonly severity: Severity;
  /** A short description of the object's state. */
  readonly summary: string;
  /** What the object itself waits for. */
  readonly waits: readonly Reason<C>[];
  /** The members of a set, by ordinal. */
  readonly members: readonly MemberReport<C>[];
  /** Additional information that is not a problem. */
  readonly notes?: readonly Note[];
  /** The resources that the user may not read, which may hide further reasons. */
  readonly unread: readonly string[];
}

/** The part of an explanation that is derived from `ClusterFacts`. */
export type DerivedExplanation = Omit<Explanation, 'unread'>;

/** `works` is true if the object is at least partly functional. */
export function severityOf(waits: readonly Reason[], works: boolean): Severity {
  if (waits.length === 0) return 'well';
  if (waits.every(({ byItself }) => byItself)) return 'waiting';
  return works ? 'degraded' : 'down';
}

/** Whether the spec asks for this wait, which is therefore not a problem. */
export const isIntendedWait = ({ reason }: Reason<unknown>) =>
  ['Paused', 'Partition', 'OnDelete'].includes(reason);

export const isBehindAnotherPod = ({ waitsFor }: Reason<unknown>, object: string) =>
  waitsFor?.startsWith('Pod/') === true && waitsFor !== object;

/** Whether the user has to act on `object` itself, and not on a pod that it waits for. */
export function needsUser(wait: Reason<unknown>, object: string): boolean {
  return !wait.byItself && !isBehindAnotherPod(wait, object) && !isIntendedWait(wait);
}

interface Findings {
  readonly summary: string;
  readonly waits: readonly Reason[];
  readonly works: boolean;
  readonly notes?: readonly Note[];
}

/** Builds the explanation of an object that has no members. */
export function buildExplanation(object: KubernetesObject, findings: Findings): DerivedExplanation {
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

/**
 * Turns a dependent object's reason into a reason of its owner. `name` prefixes the message, such
 * as `pod api-5c7 and 2 more`.
 */
export function reasonAbout(part: KubernetesObject, name: string, reason: Reason): Reason {
  const about = reason.about ?? `${part.kind}/${nameOf(part)}`;
  return { ...reason, about, message: `${name}: ${reason.message}` };
}

interface ReasonParts extends Partial<Omit<Reason, 'since' | 'opens' | 'opensAt'>> {
  readonly message: string;
  /** Absent if no action is needed. */
  readonly opens?: string;
  readonly commands?: readonly Command[];
  readonly since?: string | undefined;
  readonly opensAt?: string | undefined;
}

/** By default, a reason needs the user's action and has no command. */
export function makeReason(reason: string, parts: ReasonParts): Reason {
  const { since, opens, commands = [], opensAt, ...rest } = parts;
  return {
    reason,
    byItself: false,
    ...rest,
    opens: [
      opens === undefined
        ? { how: 'no action is needed', commands, isIdle: true }
        : { how: opens, commands },
    ],
    ...(since === undefined ? {} : { since }),
    ...(opensAt === undefined ? {} : { opensAt }),
  };
}

const NAMED_MAX = 5;

/** `a, b, c, d, e and 7 more`. */
export function truncatedListText(names: readonly (string | number)[]): string {
  const more = names.length - NAMED_MAX;
  return `${names.slice(0, NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/** Names PVCs in a sentence: `PVC a`, or `PVCs a, b`. */
export const claimsText = (names: readonly string[]) =>
  `${names.length > 1 ? 'PVCs' : 'PVC'} ${truncatedListText(names)}`;
