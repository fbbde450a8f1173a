// Expands the volumes of a set or a PVC, and then gives the set's claim template the new size.
import { isSmallerSize } from '../../core/api/core/volume/claim-size.ts';
import { isTerminating, nameOf, namespacedName, uidOf } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isForbidden,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../core/api/resources.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import { sleep } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { awaitGrowth } from './await-growth.ts';
import { checkClaims, checkTemplate, CLAIM_LANES, sizeSpec } from './check-expansion.ts';
import type { ExpandOptions } from './expand-options.ts';
import { CONFLICTS_MAX, patchSize, returnSizeField } from './patch-size.ts';
import {
  claimsToChange,
  needsNewTemplate,
  resizedFields,
  templateSizeOf,
  type Expansion,
  type ExpandRequest,
  type Obstacle,
} from './plan/expansion.ts';
import { growthsOf } from './plan/growth.ts';
import { activeDeployers, templateHold, type Deployers } from './plan/holds.ts';
import {
  claimOutcome,
  closingNotes,
  growthProblems,
  isUngranted,
  type ClaimOutcome,
  type ExpandResult,
  type TemplateOutcome,
} from './plan/outcome.ts';
import { deployerObstacle, restoreObstacle, setObstacle, sizeObstacle } from './plan/refusals.ts';
import { readExpansion, readOwners, refusal, setApiOf } from './read-expansion.ts';
import {
  finishRecreation,
  isDeletedByOthers,
  readRecord,
  readSet,
  removeRecord,
  storeAndDelete,
  type StoredRecord,
} from './recreate-set.ts';

/** A pod that restarts changes the status of its set several times in quick succession. */
const CONFLICT_PAUSE_MS = 200;

interface Survey {
  readonly expansion: Expansion;
  readonly deployers: Deployers;
}

interface TemplateResult extends Pick<Survey, 'deployers'> {
  readonly outcome: TemplateOutcome;
  readonly hold?: Obstacle | undefined;
}

/**
 * Can be killed at any moment, and run again. Throws OrdinalError `ORD_EXPAND_REFUSED` before it
 * changes anything, and `ORD_EXPAND_UNFINISHED` if the set was deleted and is not back yet.
 */
export async function expand(
  request: ExpandRequest,
  options: ExpandOptions,
): Promise<ExpandResult> {
  const { client } = options;
  const resumed = await resume(request, options);
  if (resumed === 'pending') return pendingResult(request);
  const surveyed = await survey(request, options);
  const { expansion } = surveyed;
  await checkClaims(client, expansion);
  const foreseen = foresee(surveyed);
  if (foreseen.outcome === 'changed') await checkTemplate(client, expansion);
  if (options.isDryRun) return resultOf(expansion, foreseen, { claims: dryClaims(expansion) });
  options.signal?.throwIfAborted();
  await requestSizes(expansion, options);
  const growths = await awaitGrowth(expansion, options);
  const isSettled = !growths.some(isUngranted) && expansion.template !== undefined;
  const template: TemplateResult = isSettled
    ? await changeTemplate(request, surveyed, options)
    : { ...surveyed, outcome: needsNewTemplate(expansion) ? 'kept' : 'unchanged' };
  const outcome = resumed && template.outcome === 'unchanged' ? 'changed' : template.outcome;
  const problems = growthProblems(growths, expansion);
  return resultOf(
    expansion,
    { ...template, outcome },
    { claims: growths.map(claimOutcome), problems },
  );
}

/** Reads the objects. Throws OrdinalError `ORD_EXPAND_REFUSED` if they are not to be expanded. */
async function survey(request: ExpandRequest, { client }: ExpandOptions): Promise<Survey> {
  const expansion = await readExpansion(client, request);
  const { target, template } = expansion;
  const { deployers, operator } = await readOwners(client, target, request);
  const obstacle =
    (template && setObstacle(template.set, operator)) ??
    restoreObstacle(expansion) ??
    sizeObstacle(expansion) ??
    deployerObstacle(expansion, activeDeployers(deployers));
  if (obstacle) throw refusal(obstacle);
  return { expansion, deployers };
}

/** What becomes of the claim template, if nothing changes meanwhile. */
function foresee({ expansion, deployers }: Survey): TemplateResult {
  if (!needsNewTemplate(expansion)) return { deployers, outcome: 'unchanged' };
  if (activeDeployers(deployers)) return { deployers, outcome: 'kept' };
  const hold = templateHold(expansion.template!.set, expansion.pods);
  return { deployers, hold, outcome: hold ? 'kept' : 'changed' };
}

async function requestSizes(expansion: Expansion, { client }: ExpandOptions): Promise<void> {
  const api = client.resource(persistentVolumeClaims);
  const changing = new Set(claimsToChange(expansion));
  await mapInLanes(expansion.claims, CLAIM_LANES, (claim) =>
    changing.has(claim)
      ? patchSize(api, claim, { specOf: sizeSpec(expansion.size) })
      : returnSizeField(api, claim),
  );
}

/** Decides again on what it reads now, because the volumes may have taken minutes. */
async function changeTemplate(
  request: ExpandRequest,
  { deployers }: Survey,
  options: ExpandOptions,
): Promise<TemplateResult> {
  for (let tries = 1; ; tries++) {
    try {
      // The answer to a deletion that has succeeded may have been lost.
      if (tries > 1 && (await resume(request, options))) return { deployers, outcome: 'changed' };
      return await tryTemplate(request, options);
    } catch (error) {
      if (error instanceof OrdinalError && error.code === 'ORD_EXPAND_REFUSED') {
        const message = `the PVCs were expanded, but not the claim template: ${error.message}`;
        return { deployers, outcome: 'kept', hold: { message, action: error.action ?? '' } };
      }
      if (!(isConflict(error) || isAlreadyExists(error)) || tries >= CONFLICTS_MAX) throw error;
      await sleep(options.clock, CONFLICT_PAUSE_MS);
    }
  }
}

async function tryTemplate(
  request: ExpandRequest,
  options: ExpandOptions,
): Promise<TemplateResult> {
  const { client, report } = options;
  const earlier = await recordOf(request, options);
  const surveyed = await survey(request, options);
  const { template, size } = surveyed.expansion;
  const result = foresee(surveyed);
  const { set, name: volume } = template!;
  if (set.kind === 'OrdinalSet') {
    const api = setApiOf(client, set.kind);
    const specOf = (now: AnySet) => resizedFields(now, volume, size);
    await (result.outcome === 'changed'
      ? patchSize(api, set, { specOf })
      : returnSizeField(api, set));
  } else if (result.outcome === 'changed') {
    await checkTemplate(client, surveyed.expansion);
    options.signal?.throwIfAborted();
    const record = await storeAndDelete(surveyed.expansion, earlier, options);
    report(`Recreating StatefulSet ${nameOf(set)} around its running pods.`);
    requireSize(await finishRecreation(record, options), record);
  } else if (earlier && isOutdated(earlier, set)) await removeRecord(client, earlier);
  return result;
}

/** No deletion that was meant to follow this record can succeed any more. */
const isOutdated = ({ set }: StoredRecord, live: AnySet) =>
  uidOf(set) === uidOf(live) && set.metadata.resourceVersion !== live.metadata.resourceVersion;

/** A user who may not read ConfigMaps can still expand PVCs, and cannot have written a record. */
async function recordOf(request: ExpandRequest, { client }: ExpandOptions) {
  if (request.kind !== 'StatefulSet') return undefined;
  return await readRecord(client, request).catch(ignoring(isForbidden));
}

/**
 * Finishes a recreation whose command was killed after the deletion. Returns whether it did, or
 * `pending` if a dry run would have to.
 */
async function resume(request: ExpandRequest, options: ExpandOptions) {
  const { client, report } = options;
  const record = await recordOf(request, options);
  if (!record) return false;
  const live = await readSet(client, namespacedName(record.set));
  const isOld = live !== undefined && uidOf(live) === uidOf(record.set);
  if (isOld && (!isTerminating(live) || isDeletedByOthers(live))) return false;
  if (options.isDryRun) return live && !isOld ? false : 'pending';
  report(`Finishing the interrupted recreation of StatefulSet ${request.name}.`);
  // A deployer that has been resumed since would apply the old size.
  const { deployers } = await readOwners(client, record.set, request);
  const oldSize = activeDeployers(deployers) && templateSizeOf(record.set, record.volume);
  const wanted = { ...record, size: oldSize ?? record.size };
  requireSize(await finishRecreation(wanted, options), wanted);
  return true;
}

function requireSize(set: AnySet, { volume, size }: StoredRecord): void {
  const present = templateSizeOf(set, volume);
  if (present !== undefined && !isSmallerSize(present, size)) return;
  throw new OrdinalError(
    'ORD_EXPAND_UNFINISHED',
    `somebody else has created StatefulSet ${nameOf(set)} again, without ${size} in its claim template, and it was left as it is`,
    { action: 'find out who applies it, and run this command again when that has ended' },
  );
}

function dryClaims(expansion: Expansion): ClaimOutcome[] {
  const changing = new Set(claimsToChange(expansion));
  return growthsOf(expansion.claims, expansion).map((growth) => ({
    ...claimOutcome(growth),
    ...(changing.has(growth.claim) && { state: 'to-expand' as const }),
  }));
}

function resultOf(
  expansion: Expansion,
  template: TemplateResult,
  { claims, problems }: Pick<ExpandResult, 'claims'> & { problems?: readonly Obstacle[] },
): ExpandResult {
  const { target, size } = expansion;
  return {
    object: `${target.kind}/${nameOf(target)}`,
    namespace: namespacedName(target).namespace,
    size,
    volume: expansion.template?.name,
    dryRun: problems === undefined,
    claims,
    template: template.outcome,
    notes: claims.some(({ state }) => state === 'failed') ? [] : closingNotes(expansion, template),
    problems: [...(problems ?? []), ...(template.hold ? [template.hold] : [])],
  };
}

function pendingResult({ kind, name, namespace, size, volume }: ExpandRequest): ExpandResult {
  const notes = [`An interrupted expansion has deleted ${kind} ${name}, and would be finished.`];
  const asked = { object: `${kind}/${name}`, namespace, size, volume };
  return { ...asked, dryRun: true, claims: [], template: 'changed', notes, problems: [] };
}
