// The scenario `scale` removes one member of each set, and adds it again.
import { StatusError } from '../../api/meta/status-error.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { GRACE_MS_MAX } from '../application.ts';
import { labelOf, membersOf, replicasOf, whatIsNotReady } from '../plan/application-state.ts';
import { Skipped, type Trial } from '../trial.ts';
import { patchSet } from './upgrade.ts';

/** What operators call the number of members. */
const SIZE_FIELDS = ['replicas', 'members', 'instances', 'size', 'nodes'];
/** The smaller set may have lost its quorum, so it does not have to become ready. */
const SMALLER_MS_MAX = 10_000;

export async function scale(trial: Trial): Promise<void> {
  const sets = (await trial.application.read()).sets.filter((set) => replicasOf(set) > 0);
  const obstacles: string[] = [];
  for (const set of sets) {
    const obstacle = await scaleSet(trial, set);
    if (obstacle !== undefined) obstacles.push(`${labelOf(set)} was not scaled: ${obstacle}`);
  }
  if (obstacles.length === sets.length) throw new Skipped(obstacles.join('; '));
  trial.notes.push(...obstacles.map((obstacle) => `${obstacle}.`));
}

/** Returns why the set cannot be scaled down, if it cannot. */
async function scaleSet(trial: Trial, set: AnySet): Promise<string | undefined> {
  const replicas = replicasOf(set);
  if (replicas === 1 && set.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete') {
    return 'its retention policy would delete the PVC of its only member';
  }
  const resize = await resizerOf(trial, set);
  if (!resize) return 'its owner has no known field for the number of members';
  trial.step(`scale ${labelOf(set)} to ${replicas - 1}`);
  try {
    await resize(replicas - 1);
  } catch (error) {
    if (error instanceof StatusError) return error.message;
    throw error;
  }
  const read = () => trial.application.read();
  const graceSeconds = set.spec?.template.spec?.terminationGracePeriodSeconds ?? 30;
  const graceMs = Math.min(1000 * graceSeconds, GRACE_MS_MAX);
  const isSmaller = async () => membersOf(set, await read()).length < replicas;
  const hasShrunk = await trial.until(isSmaller, trial.setting.timeoutMs + graceMs);
  await trial.until(async () => whatIsNotReady(await read()).length === 0, SMALLER_MS_MAX);
  trial.step(`scale ${labelOf(set)} to ${replicas}`);
  await resize(replicas);
  const after = `${labelOf(set)} was scaled down and up again`;
  // An operator needs a moment to pass the number on.
  if (!(await trial.until(async () => !(await isSmaller())))) {
    const message = `The removed member did not return after ${after}.`;
    await trial.stop({ reason: 'not-ready', message, evidence: whatIsNotReady(await read()) });
  }
  await trial.untilReady(after);
  return hasShrunk ? undefined : 'its controller did not remove a member';
}

async function resizerOf(trial: Trial, set: AnySet) {
  const found = await trial.application.ownerOf(set);
  if (!found) return (replicas: number) => patchSet(trial, set, { replicas });
  const field = SIZE_FIELDS.find((name) => found.owner.spec?.[name] === replicasOf(set));
  if (field === undefined) return undefined;
  return (replicas: number) =>
    trial.client.transport.request({
      method: 'PATCH',
      path: found.path,
      contentType: 'application/merge-patch+json',
      body: { spec: { [field]: replicas } },
    });
}
