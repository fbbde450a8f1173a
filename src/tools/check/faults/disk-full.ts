// The fault `disk-full` fills the volumes of a member, and is healed by expanding them.
import { healTarget } from '../../../cluster/faults/inject-faults.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { nameOf, namespacedName, namespaceOf } from '../../../core/api/meta/object.ts';
import {
  addQuantities,
  formatQuantity,
  parseQuantity,
  compareQuantities,
} from '../../../core/api/meta/quantity.ts';
import { StatusError } from '../../../core/api/meta/status-error.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { restartsOf } from '../plan/application-state.ts';
import { claimsOf } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';
import { breakAll, type Fault } from './fault.ts';
import { kill } from './processes.ts';

/**
 * How long to wait for a member to notice the full volume. Small writes succeed until the blocks
 * that their files already have are used up.
 */
const NOTICE_MS_MAX = 6000;
const FULL_MS = 2000;
const GROWTH = '1Gi';

export const diskFull: Fault = async (run, { members, names, begin }) => {
  const targets = members.flatMap(({ pod }) =>
    claimsOf(pod).map((name) => ({
      resource: persistentVolumeClaims,
      namespace: namespaceOf(pod),
      name,
    })),
  );
  const claims = targets.map(({ name }) => name).join(', ');
  const after = `the full volume of ${names} was expanded`;
  begin(`fill PVC ${claims}`, after);
  await breakAll(run, targets, 'full');
  const fullMs = systemClock.now();
  const isNoticed = async () =>
    (await Promise.all(members.map(({ pod }) => hasFailed(run, pod, fullMs)))).some(Boolean);
  // A member that has preallocated its space, or writes little, does not notice the full volume. It
  // is killed, because starting needs more space.
  if (!(await run.until(isNoticed, run.setting.workloads.length > 0 ? NOTICE_MS_MAX : 0))) {
    begin(`kill ${names}, which has not needed more space`, after);
    await kill(run, members);
  }
  await run.pause(FULL_MS);
  const heal = async () => {
    run.step(`expand PVC ${claims}`);
    for (const target of targets) {
      const claim = await run.client.resource(persistentVolumeClaims).get(target);
      try {
        await expand(run, claim);
      } finally {
        await healTarget(run.client, target);
      }
    }
  };
  return { heal };
};

async function hasFailed(run: Run, pod: Pod, sinceMs: number): Promise<boolean> {
  const current = await run.reread(pod);
  if (!current || !isUp(current) || restartsOf(current) > restartsOf(pod)) return true;
  return run.setting.workloads.some(({ writes }) =>
    writes.some(({ outcome, endMs }) => outcome !== 'acknowledged' && endMs > sinceMs),
  );
}

async function expand(run: Run, claim: PersistentVolumeClaim): Promise<void> {
  const size = parseQuantity(claim.spec?.resources?.requests?.['storage'] ?? 0);
  const storage = formatQuantity(addQuantities(size, parseQuantity(GROWTH)));
  const body = { spec: { resources: { requests: { storage } } } };
  try {
    const api = run.client.resource(persistentVolumeClaims);
    await api.patch(namespacedName(claim), { type: 'merge', body });
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const message = `The full PVC ${nameOf(claim)} cannot be expanded.`;
    throw run.refusal({ reason: 'cannot-expand', message, evidence: [error.message] });
  }
  await untilGrown(run, claim, storage);
}

async function untilGrown(run: Run, claim: PersistentVolumeClaim, storage: string) {
  const isGrown = async () => {
    const { status } = await run.client.resource(persistentVolumeClaims).get(namespacedName(claim));
    const capacity = parseQuantity(status?.capacity?.['storage'] ?? 0);
    if (compareQuantities(capacity, parseQuantity(storage)) >= 0) return true;
    if (!isConditionTrue(status?.conditions, 'FileSystemResizePending')) return false;
    run.note(
      `This machine cannot grow the file system of PVC ${nameOf(claim)} while it is mounted, so its space was freed instead.`,
    );
    return true;
  };
  if (!(await run.until(isGrown))) throw new Error(`PVC ${nameOf(claim)} did not grow`);
}
