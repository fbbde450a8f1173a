// Most provisioners refuse a PVC with a selector, but a backup may have one: its volume was written
// by hand, or is from an embedded cluster that ignored selectors. A user who may read neither
// classes nor volumes learns of the refusal only from the events of the PVC.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { events } from '../../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../../core/base/clock.ts';
import type { Client } from '../../../../core/client/client.ts';

const LOOK_EVERY_MS = 500;

/**
 * Waits until the helper pods have started, or until a provisioner has refused selectors. Returns
 * the names of the refused PVCs.
 */
export async function awaitStartOrRefusal(
  client: Client,
  claims: readonly PersistentVolumeClaim[],
  start: Promise<void>,
): Promise<string[]> {
  const selecting = claims.filter(({ spec }) => spec?.selector && !spec.volumeName);
  const ended = start.then(
    () => true,
    () => true,
  );
  for (let hasEnded = selecting.length === 0; !hasEnded;) {
    hasEnded = await Promise.race([ended, sleep(systemClock, LOOK_EVERY_MS).then(() => false)]);
    const answers = await Promise.all(selecting.map((claim) => isRefused(client, claim)));
    const refused = selecting.filter((_, index) => answers[index]);
    if (refused.length > 0) return refused.map(nameOf);
  }
  await start;
  return [];
}

async function isRefused(client: Client, claim: PersistentVolumeClaim): Promise<boolean> {
  const fieldSelector = `involvedObject.uid=${uidOf(claim)},reason=ProvisioningFailed`;
  const list = await client
    .resource(events)
    .list({ namespace: namespaceOf(claim), fieldSelector })
    .catch(ignoring(isForbidden));
  return list?.items.some(({ message = '' }) => /selector.* not supported/i.test(message)) === true;
}
