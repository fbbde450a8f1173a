// The scenario `disk-full` fills the volumes of each set's first member, and then expands them.
import type { PersistentVolumeClaim, Pod } from '../../api/generated/types.ts';
import { isConditionTrue } from '../../api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../api/meta/object.ts';
import {
  addQuantities,
  formatQuantity,
  parseQuantity,
  compareQuantities,
} from '../../api/meta/quantity.ts';
import { StatusError } from '../../api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../api/resources.ts';
import { mendTarget } from '../../faults/inject-faults.ts';
import { isServing, membersOf, restartsOf } from '../plan/application-state.ts';
import { objectName, Skipped, type Trial } from '../trial.ts';

/** Small writes first use up the blocks that their files already have. */
const NOTICE_MS_MAX = 12_000;
const FULL_MS = 2000;
const GROWTH = '1Gi';

export async function diskFull(trial: Trial): Promise<void> {
  const state = await trial.application.read();
  const members = state.sets.flatMap((set) => membersOf(set, state).slice(0, 1));
  const filled = members.filter((pod) => claimNamesOf(pod).length > 0);
  if (filled.length === 0) throw new Skipped('the members have no PVCs');
  for (const pod of filled) {
    const targets = claimNamesOf(pod).map((name) => {
      return { resource: persistentVolumeClaims, namespace: namespaceOf(pod), name };
    });
    for (const target of targets) {
      await trial.inject(target, 'full');
      trial.step(`fill PVC ${target.name}`);
    }
    await untilNoticed(trial, pod);
    await trial.pause(FULL_MS);
    for (const target of targets) {
      trial.step(`expand PVC ${target.name}`);
      await expand(trial, await trial.client.resource(persistentVolumeClaims).get(target));
      await mendTarget(trial.client, target);
    }
    await trial.untilReady(`the full volume of ${nameOf(pod)} was expanded`);
  }
}

async function untilNoticed(trial: Trial, pod: Pod): Promise<void> {
  const { clients } = trial.setting;
  if (!clients) return;
  const isNoticed = async () => {
    const current = await trial.reread(pod);
    if (!current || !isServing(current) || restartsOf(current) > restartsOf(pod)) return true;
    return clients.writes.some((write) => !write.isAcknowledged && write.atMs > trial.startMs);
  };
  if (await trial.until(isNoticed, NOTICE_MS_MAX)) return;
  trial.notes.push(
    `No write failed while the volume of ${nameOf(pod)} was full. The member may not have needed more space.`,
  );
}

const claimNamesOf = ({ spec }: Pod) =>
  (spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);

async function expand(trial: Trial, claim: PersistentVolumeClaim): Promise<void> {
  const size = parseQuantity(claim.spec?.resources?.requests?.['storage'] ?? 0);
  const storage = formatQuantity(addQuantities(size, parseQuantity(GROWTH)));
  const body = { spec: { resources: { requests: { storage } } } };
  try {
    const api = trial.client.resource(persistentVolumeClaims);
    await api.patch(objectName(claim), { type: 'merge', body });
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const message = `The full PVC ${nameOf(claim)} cannot be expanded.`;
    await trial.stop({ reason: 'cannot-expand', message, evidence: [error.message] });
  }
  await untilGrown(trial, claim, storage);
}

async function untilGrown(trial: Trial, claim: PersistentVolumeClaim, storage: string) {
  const isGrown = async () => {
    const { status } = await trial.client.resource(persistentVolumeClaims).get(objectName(claim));
    const capacity = parseQuantity(status?.capacity?.['storage'] ?? 0);
    if (compareQuantities(capacity, parseQuantity(storage)) >= 0) return true;
    if (!isConditionTrue(status?.conditions, 'FileSystemResizePending')) return false;
    trial.notes.push(
      `This machine cannot grow the file system of PVC ${nameOf(claim)} while it is mounted, so its space was freed instead.`,
    );
    return true;
  };
  if (!(await trial.until(isGrown))) throw new Error(`PVC ${nameOf(claim)} did not grow`);
}
