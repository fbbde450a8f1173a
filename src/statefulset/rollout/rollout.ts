// Follows and changes the rollout of a StatefulSet or an OrdinalSet, on any cluster.
import type { ControllerRevision } from '../../core/api/generated/types.ts';
import { helmReleaseOf, helmRollbackText } from '../../core/api/meta/helm-release.ts';
import { controllerOf, nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { StatusError } from '../../core/api/meta/status-error.ts';
import { podTemplateOfRevision } from '../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { discardingHomeOf } from '../../core/api/ordinal/fence-marks.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { controllerRevisions } from '../../core/api/resources.ts';
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import { retryOnConflict } from '../../core/client/retry-on-conflict.ts';
import { recordedFailure } from '../../core/workload/plan/revision-data.ts';
import { undeclaredVolumes } from '../controller/plan/claims.ts';
import { verifiedRolloutState } from './checked-state.ts';
import {
  hasTemplateOf,
  revisionHistoryOf,
  isPaused,
  pausePatch,
  previousRevision,
  restartPatch,
  resumePatch,
  undoPatch,
  withPatch,
  type SetPatch,
} from './plan/rollout-changes.ts';

export interface RolloutTarget {
  readonly client: Client;
  readonly clock: Clock;
  readonly resource: ResourceDefinition<AnySet>;
  readonly namespace: string;
  readonly name: string;
  /** Aborted when the command's time is up. */
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
  /** Gets the set before and after a change, and throws if the change must not be made. */
  readonly review?: (live: AnySet, wanted: AnySet) => Promise<void>;
}

/**
 * The patch that a command sends to a set, and the text that it reports. Without a patch, there is
 * nothing to do.
 */
interface Change {
  readonly patch?: SetPatch;
  readonly report: string;
  readonly warnings?: readonly (string | undefined)[];
}

type NamedSet = Pick<RolloutTarget, 'resource' | 'namespace' | 'name'>;

const POLL_MS = 250;
/**
 * How often a conflicting write is retried. It is high since a set's status changes often during a
 * rollout, and each change causes a conflict.
 */
const CONFLICTS_MAX = 20;

export const kindAndNameOf = ({ resource, name }: NamedSet) => `${resource.singular}/${name}`;

export function readSet({ client, resource, namespace, name, signal }: RolloutTarget) {
  return client.resource(resource).get({ namespace, name }, { signal });
}

export async function readHistory(
  { client, signal }: RolloutTarget,
  set: AnySet,
): Promise<ControllerRevision[]> {
  // Does not filter by selector, because an OrdinalSet keeps its revisions when its selector
  // changes.
  const selection = { namespace: namespaceOf(set) };
  const { items } = await client.resource(controllerRevisions).list(selection, { signal });
  return revisionHistoryOf(set, items);
}

/** Throws OrdinalError `ORD_ROLLOUT` if the history has no such revision. */
export function revisionNumbered(history: readonly ControllerRevision[], number: number) {
  const found = history.find(({ revision }) => Number(revision) === number);
  if (found) return found;
  const known = history.map(({ revision }) => revision).join(', ') || 'none';
  throw new OrdinalError('ORD_ROLLOUT', `there is no revision ${number}; the set has ${known}`);
}

/**
 * Resolves when the rollout is complete, and reports each new state until then. Throws OrdinalError
 * `ORD_ROLLOUT_FAILED`, and the reason of the signal.
 */
export async function followRollout(target: RolloutTarget, report: (state: string) => void) {
  let set = await readSet(target);
  const uid = uidOf(set);
  let reported = '';
  const tell = (message: string) => {
    if (message !== reported) report((reported = message));
  };
  for (;;) {
    const { phase, message } = await verifiedRolloutState(target, set);
    if (uidOf(set) !== uid) throw rolloutFailed(target, 'the set was deleted and created again');
    if (phase === 'Failed') throw rolloutFailed(target, message);
    tell(message);
    if (phase === 'Complete') return;
    set = await readAgain(target, tell);
  }
}

/**
 * Reads the set again after a pause. It retries temporary errors, because a rollout may outlast a
 * restart of the API server.
 */
async function readAgain(target: RolloutTarget, report: (state: string) => void): Promise<AnySet> {
  for (;;) {
    await sleep(target.clock, POLL_MS, target.signal);
    try {
      return await readSet(target);
    } catch (error) {
      const code = error instanceof StatusError ? (error.status.code ?? 500) : 500;
      const isRefused = code < 500 && code !== 429;
      if (isRefused || target.signal.aborted) throw error;
      report(`cannot read the set, retrying: ${errorMessage(error)}`);
    }
  }
}

export function rolloutFailed(target: RolloutTarget, reason: string): OrdinalError {
  const label = kindAndNameOf(target);
  return new OrdinalError('ORD_ROLLOUT_FAILED', `the rollout of ${label} failed: ${reason}`, {
    action: `see ${commandAbout(target, 'why')}`,
  });
}

export function restart(target: RolloutTarget): Promise<string> {
  return change(target, (set) => {
    assertNotPaused(target, set);
    const patch = restartPatch(new Date(target.clock.now()).toISOString());
    return { patch, report: `restart requested${manualNote(set)}` };
  });
}

/** `number` is the revision to return to; default: the last earlier one that has not failed. */
export function undo(
  target: RolloutTarget,
  number: number | undefined,
  { allowFailed = false }: { readonly allowFailed?: boolean | undefined } = {},
): Promise<string> {
  return change(target, async (set) =>
    decideUndo(target, set, { history: await readHistory(target, set), number, allowFailed }),
  );
}

interface UndoChoice {
  readonly history: readonly ControllerRevision[];
  readonly number?: number | undefined;
  readonly allowFailed?: boolean;
}

/** Chooses the revision and the patch, and changes nothing. Throws OrdinalError `ORD_ROLLOUT`. */
export function decideUndo(
  target: NamedSet,
  set: AnySet,
  { history, number, allowFailed }: UndoChoice,
): Change & { readonly wanted: ControllerRevision } {
  assertNotPaused(target, set, 'apply the earlier manifest, and only then run');
  const owner = controllerOf(set);
  if (owner) {
    const reason = `${owner.kind} ${owner.name} owns it and would restore its template`;
    throw refusal(target, reason, `change the ${owner.kind} instead`);
  }
  const previous = previousRevision(set, history);
  const usable = history.filter(
    (candidate) => allowFailed || failureOf(set, candidate) === undefined,
  );
  const wanted = number
    ? revisionNumbered(history, number)
    : (previousRevision(set, usable) ?? previous);
  if (!wanted) throw refusal(target, 'it has no earlier revision');
  const revision = `revision ${wanted.revision}`;
  if (!usable.includes(wanted)) {
    const list = commandAbout(target, 'rollout', 'history');
    const action = `choose another one from ${list} with --to-revision, or add --allow-failed`;
    throw refusal(target, failureText(set, wanted) ?? '', action);
  }
  const warning = failureText(set, number ? wanted : (previous ?? wanted));
  if (hasTemplateOf(set, wanted)) {
    return { report: `already has the template of ${revision}`, warnings: [warning], wanted };
  }
  assertHasClaimTemplates(target, set, wanted);
  const report = `rollback to ${revision} requested${manualNote(set)}`;
  return { patch: undoPatch(set, wanted), report, warnings: [warning, helmWarning(set)], wanted };
}

/** An undo restores only the pod template, which may mount a claim template that is gone. */
function assertHasClaimTemplates(
  target: NamedSet,
  set: AnySet,
  revision: ControllerRevision,
): void {
  const present = (set.spec?.volumeClaimTemplates ?? []).map(nameOf);
  const missing = undeclaredVolumes(podTemplateOfRevision(revision).spec).filter(
    (name) => !present.includes(name),
  );
  if (set.kind !== 'OrdinalSet' || missing.length === 0) return;
  const release = helmReleaseOf(set);
  throw refusal(
    target,
    `revision ${revision.revision} mounts the claim template "${missing.join('" and "')}", which spec.volumeClaimTemplates no longer has, and an undo restores only the pod template`,
    release
      ? `run ${helmRollbackText(set, release)}`
      : 'apply the earlier manifest, which restores the claim template too',
  );
}

function failureText(set: AnySet, revision: ControllerRevision): string | undefined {
  const failure = failureOf(set, revision);
  return failure && `the last rollout of revision ${revision.revision} failed: ${failure}`;
}

function helmWarning(set: AnySet): string | undefined {
  const release = helmReleaseOf(set);
  if (release === undefined) return undefined;
  return (
    `Helm release ${release} does not record this rollback. Prefer ${helmRollbackText(set, release)}. ` +
    'The next `helm upgrade` may need --force-conflicts.'
  );
}

/** Why the last rollout of the revision failed, if it did. */
export function failureOf({ status }: AnySet, revision: ControllerRevision): string | undefined {
  const isUndone = status?.failedRevision === nameOf(revision);
  return recordedFailure(revision) ?? (isUndone ? 'it was rolled back automatically' : undefined);
}

export function pause(target: RolloutTarget): Promise<string> {
  // A pause starts nothing, and must work in an emergency, so it needs no review.
  const { review: _review, ...unreviewed } = target;
  return change(unreviewed, (set) => {
    if (isPaused(set)) return { report: 'already paused' };
    const strategy = set.spec?.updateStrategy?.type;
    if (set.kind === 'StatefulSet' && strategy !== 'RollingUpdate') {
      throw refusal(target, `a StatefulSet with the strategy ${strategy} cannot be paused`);
    }
    return { patch: pausePatch(set), report: 'paused' };
  });
}

export function resume(target: RolloutTarget): Promise<string> {
  return change(target, (set) =>
    isPaused(set) ? { patch: resumePatch(set), report: 'resumed' } : { report: 'not paused' },
  );
}

/** Sends the patch only if the set is still as `decide` saw it. Resolves with the report. */
async function change(
  target: RolloutTarget,
  decide: (set: AnySet) => Change | Promise<Change>,
): Promise<string> {
  const { client, resource, namespace, name, signal } = target;
  let reviewed: string | undefined;
  return await retryOnConflict(CONFLICTS_MAX + 1, async () => {
    const set = await readSet(target);
    assertAtHome(target, set);
    const { patch, report, warnings = [] } = await decide(set);
    // A conflict with a status write is no reason to ask the user again.
    const version = `${uidOf(set)} ${set.metadata.generation}`;
    if (patch && reviewed !== version) await target.review?.(set, withPatch(set, patch));
    reviewed = version;
    const options = { signal, fieldManager: 'ordinal-rollout' };
    const api = client.resource(resource);
    if (patch) await api.patch({ namespace, name }, atVersionOf(set, patch), options);
    for (const warning of warnings) if (warning) target.warn(warning);
    return report;
  });
}

function atVersionOf({ metadata: { resourceVersion } }: AnySet, { type, body }: SetPatch) {
  if (Array.isArray(body)) {
    const version = { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion };
    return { type, body: [version, ...(body as object[])] };
  }
  const { metadata } = body as { metadata?: object };
  return { type, body: { ...body, metadata: { ...metadata, resourceVersion } } };
}

const commandAbout = (target: NamedSet, ...verbs: string[]) =>
  quotedCommand('ordinal', ...verbs, kindAndNameOf(target), '-n', target.namespace);

/** Resuming rolls out the present template, which an undo is meant to avoid. */
function assertNotPaused(target: NamedSet, set: AnySet, before?: string): void {
  if (!isPaused(set)) return;
  const resumption = commandAbout(target, 'rollout', 'resume');
  throw refusal(
    target,
    'its rollout is paused',
    before ? `${before} ${resumption}` : `run ${resumption} first`,
  );
}

/**
 * Throws if the set is a copy of a multi-cluster set, because the controller would revert any
 * change to it.
 */
function assertAtHome(target: RolloutTarget, set: AnySet): void {
  const home = discardingHomeOf(set);
  if (home === undefined) return;
  throw refusal(target, `it is a copy of the set in cluster ${home}`, 'run the command there');
}

function manualNote({ spec }: AnySet): string {
  const isManual = spec?.updateStrategy?.type === 'OnDelete';
  return isManual ? '; with the strategy OnDelete, a pod changes only when you delete it' : '';
}

function refusal(target: NamedSet, reason: string, action?: string): OrdinalError {
  const message = `cannot change ${kindAndNameOf(target)}: ${reason}`;
  return new OrdinalError('ORD_ROLLOUT', message, action === undefined ? {} : { action });
}
