// Gives the volume of a PVC to a new PVC. It can be killed at any moment, and run again.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import {
  ignoring,
  isAlreadyExists,
  isConflict,
  isNotFound,
} from '../../core/api/meta/status-error.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../../core/api/resources.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { deleteClaim } from '../../core/volume-guard/guard.ts';
import { suspendClaimOwners, type OwnerOptions } from './claim-owners.ts';
import {
  claimOfVolume,
  formerClaimOf,
  isBeingReassigned,
  claimWithMetadata,
  nextStep,
  type ReassignRequest,
  type ReassignState,
  type ReassignStep,
} from './plan/next-step.ts';

interface ReassignOptions extends OwnerOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Is called after each change. */
  readonly onStep: (step: ReassignStep['do']) => void;
}

const POLL_MS = 200;

/** The name of the PVC that a volume has or had. Throws OrdinalError `ORD_REASSIGN`. */
export async function claimNameOf(
  client: Client,
  name: string,
  namespace: string,
): Promise<string> {
  const claim = claimOfVolume(await client.resource(persistentVolumes).get({ name }));
  if (claim.namespace === namespace) return claim.name;
  const [problem, action] =
    claim.name === ''
      ? ['is reserved for no PVC', 'create a PVC that names it in spec.volumeName']
      : [`belongs to namespace ${claim.namespace}`, `add -n ${claim.namespace}`];
  throw new OrdinalError('ORD_REASSIGN', `PersistentVolume ${name} ${problem}`, { action });
}

/** Returns the name of the volume when the new PVC is bound to it. */
export async function reassignVolume(
  request: ReassignRequest,
  options: ReassignOptions,
): Promise<string> {
  const { client, clock, timeoutMs, onStep } = options;
  const deadlineMs = monotonicMs(clock) + timeoutMs;
  let volumeName = request.volume;
  // Owners need no check if the PVC keeps its name, because they can then do no harm.
  let areOwnersChecked = request.from === request.to;
  for (;;) {
    const snapshot = await readSnapshot(client, request, volumeName);
    volumeName = snapshot.volume && nameOf(snapshot.volume);
    const step = nextStep(snapshot, request);
    const marked = claimWithMetadata(snapshot);
    // Owners are reported before running pods, because an owner would undo the scale-down that the
    // user does to stop those pods.
    if (
      !areOwnersChecked &&
      marked &&
      step.do !== 'nothing' &&
      (step.do !== 'refuse' || step.isOfPod)
    ) {
      await suspendClaimOwners(marked, request, options);
      areOwnersChecked = true;
    }
    if (step.do === 'nothing' || step.do === 'refuse') {
      if (step.do === 'nothing') return snapshot.next?.spec?.volumeName ?? '';
      throw new OrdinalError('ORD_REASSIGN', step.problem, { action: step.action });
    }
    const target = { client, volume: { name: volumeName ?? '' } };
    if (await perform(step, target).catch(ignoring(isConflict))) {
      onStep(step.do);
      if (step.do === 'restore') return target.volume.name;
    } else if (monotonicMs(clock) < deadlineMs) {
      await sleep(clock, POLL_MS);
    } else {
      const until = step.do === 'wait' ? step.until : 'others stop changing the volume';
      const action = 'the data is kept; run the same command again';
      throw new OrdinalError('ORD_REASSIGN', `timed out waiting until ${until}`, { action });
    }
  }
}

async function readSnapshot(
  client: Client,
  request: ReassignRequest,
  known?: string,
): Promise<ReassignState> {
  const { namespace, from, to } = request;
  const claimNamed = (name: string) =>
    client.resource(persistentVolumeClaims).get({ namespace, name }).catch(ignoring(isNotFound));
  const [named, next] = await Promise.all([claimNamed(from), claimNamed(to)]);
  const isItsClaim = named?.spec?.volumeName === request.volume && named?.status?.phase === 'Bound';
  const old = request.volume === undefined || isItsClaim ? named : undefined;
  const volumes = client.resource(persistentVolumes);
  const begun = known ? [] : (await listAll(volumes, {})).items;
  const resumed = begun.find((candidate) => isBeingReassigned(candidate, request));
  // If the old PVC is gone, look for its retained volume. A rollback may have deleted the PVC.
  const released =
    old || resumed ? [] : begun.filter((candidate) => formerClaimOf(candidate, request));
  if (released.length > 1) {
    const problem = `the retained volumes ${released.map(nameOf).join(', ')} all had a PVC ${from}`;
    throw new OrdinalError('ORD_REASSIGN', problem, { action: 'name the right one as pv/NAME' });
  }
  const name = known ?? (resumed ?? released[0])?.metadata.name ?? old?.spec?.volumeName;
  const volume = name ? await volumes.get({ name }).catch(ignoring(isNotFound)) : undefined;
  const mountsOld = ({ spec }: Pod) =>
    spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === from);
  const all = old ? (await listAll(client.resource(pods), { namespace })).items : [];
  return { old, next, volume, users: all.filter(mountsOld) };
}

interface Target {
  readonly client: Client;
  readonly volume: { readonly name: string };
}

/** Returns whether it has changed something. */
async function perform(step: ReassignStep, { client, volume }: Target): Promise<boolean> {
  const claims = client.resource(persistentVolumeClaims);
  if (step.do === 'retain') {
    // A quota error in the dry run is ignored, because the old PVC counts against the quota only
    // until it is deleted.
    const isOfQuota = (error: unknown) => errorMessage(error).includes('exceeded quota');
    await claims
      .create(step.claim, { dryRun: true })
      .catch(ignoring((error) => isOfQuota(error) || isAlreadyExists(error)));
  }
  if ('patch' in step) {
    await client.resource(persistentVolumes).patch(volume, { type: 'merge', body: step.patch });
  } else if ('reason' in step) await deleteClaim(client, step.claim, step);
  else if (step.do === 'create')
    return !!(await claims.create(step.claim).catch(ignoring(isAlreadyExists)));
  return step.do !== 'wait';
}
