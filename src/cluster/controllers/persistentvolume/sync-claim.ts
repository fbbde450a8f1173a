// Syncs one PVC: plans the next step, and carries it out.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import { RESYNC_MS } from './claim-events.ts';
import { expandClaim } from './grow-claim.ts';
import { boundClaim, claimWithBoundStatus, boundVolume } from './plan/binding.ts';
import { defaultClassOf, planClaim, type ClaimEvent } from './plan/plan-claim.ts';
import { provision, type ProvisionContext } from './provision.ts';
import type { VolumeStore } from './volume-store.ts';

/** Returns the requeue delay, if any. Throws StatusError. */
export async function syncClaim(
  key: string,
  context: ProvisionContext,
): Promise<number | undefined> {
  const { store, events } = context;
  const claim = store.claims.get(splitKey(key));
  if (!claim) {
    events.forget(key);
    return undefined;
  }
  const step = planClaim(viewOf(claim, store));
  switch (step.do) {
    case 'bind':
      return await bind(claim, step.volume, context);
    case 'set-class':
      await store.updateClaim({
        ...claim,
        spec: { ...claim.spec, storageClassName: step.className },
      });
      return RESYNC_MS;
    case 'lose':
      await setPhase(claim, 'Lost', { event: step.event, context });
      return RESYNC_MS;
    case 'wait':
      if (step.event) events.tell(claim, step.event);
      await setPhase(claim, 'Pending', { context });
      return RESYNC_MS;
    case 'provision': {
      const volume = await provision(claim, step.className, context);
      const latest = store.claims.get(splitKey(key)) ?? claim;
      if (volume) return await bind(latest, volume, context);
      await setPhase(latest, 'Pending', { context });
      return RESYNC_MS;
    }
  }
}

function viewOf(claim: PersistentVolumeClaim, store: VolumeStore) {
  const volumeName = claim.spec?.volumeName ?? '';
  const isUnnamed = volumeName === '';
  return {
    claim,
    named: isUnnamed ? undefined : store.volumes.get({ name: volumeName }),
    volumes: isUnnamed ? store.candidates(claim) : [],
    isTaken: (volume: PersistentVolume) => {
      const owner = store.taken.get(nameOf(volume));
      return owner !== undefined && owner !== keyOf(claim);
    },
    storageClass: store.classes.get({ name: classOf(claim) }),
    defaultClass: defaultClassOf(store.classes.list()),
    waitingPods: store
      .podsOf(keyOf(claim))
      .filter((pod) => (pod.spec?.nodeName ?? '') === '')
      .map((pod) => nameOf(pod)),
  };
}

/**
 * SS-861: binds the PVC to the chosen PV in four idempotent writes. Returns the delay until the
 * PVC's expansion should be rechecked.
 */
async function bind(
  claim: PersistentVolumeClaim,
  chosen: PersistentVolume,
  context: ProvisionContext,
): Promise<number | undefined> {
  const { store } = context;
  store.taken.set(nameOf(chosen), keyOf(claim));
  try {
    const withReference = boundVolume(chosen, claim);
    let volume = withReference ? await store.updateVolume(withReference) : chosen;
    if (volume.status?.phase !== 'Bound') {
      volume = await store.updateVolumeStatus({ ...volume, status: { phase: 'Bound' } });
    }
    const named = boundClaim(claim, volume);
    const complete = named ? await store.updateClaim(named) : claim;
    const withStatus = claimWithBoundStatus(complete, volume);
    const bound = withStatus ? await store.updateClaimStatus(withStatus) : complete;
    return await expandClaim(bound, volume, context);
  } finally {
    store.taken.delete(nameOf(chosen));
  }
}

async function setPhase(
  claim: PersistentVolumeClaim,
  phase: 'Pending' | 'Lost',
  { event, context }: { event?: ClaimEvent; context: ProvisionContext },
): Promise<void> {
  if (claim.status?.phase === phase) return;
  await context.store.updateClaimStatus({ ...claim, status: { phase } });
  if (event) context.events.tell(claim, event);
}
