// The fault `scale-down` removes one member of a group, and is healed by adding it again.
import { StatusError } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { GRACE_MS_MAX } from '../observe/until-ready.ts';
import { whatIsNotReady } from '../plan/application-state.ts';
import type { PodGroup } from '../plan/subject.ts';
import type { Run } from '../run/run.ts';
import { NotApplicable, type Fault } from './fault.ts';
import { patchSpec } from './upgrade.ts';

/** What operators call the number of members. */
const SIZE_FIELDS = ['replicas', 'members', 'instances', 'size', 'nodes'];
/**
 * How long to wait for the scaled-down group. It may have lost its quorum, so it is not required to
 * become ready.
 */
const SMALLER_MS_MAX = 10_000;

export const scaleDown: Fault = async (run, { groups: [group], step, begin }) => {
  if (!group) throw new NotApplicable('there is no group to scale');
  const { application } = run;
  const { object, replicas, controller } = group;
  const notScaled = (cause: string) => new NotApplicable(`${object} was not scaled: ${cause}`);
  if (
    replicas === 1 &&
    (controller as AnySet | undefined)?.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled ===
      'Delete'
  ) {
    throw notScaled('its retention policy would delete the PVC of its only member');
  }
  // With one member down already, the smaller set might lack a quorum for another reason.
  if (controller && replicas !== (controller.spec?.replicas ?? 1)) {
    throw notScaled('it has an offline member');
  }
  const resize = await resizerOf(run, group);
  if (!resize) throw notScaled('its owner has no known field for the number of members');
  await resize(replicas - 1).catch((error: unknown) => {
    throw error instanceof StatusError ? notScaled(error.message) : error;
  });
  begin(`scale ${object} to ${replicas - 1}`, `${object} was scaled down and up again`);
  const isSmaller = async () => {
    const { members = [] } =
      (await application.read()).groups.find((podGroup) => podGroup.object === object) ?? {};
    return members.length < replicas;
  };
  const heal = async () => {
    run.step(`scale ${object} to ${replicas}`);
    await resize(replicas);
    if (!controller) application.expected.set(object, group);
    // An operator needs a moment to pass the replica count on to its set. If a member is still
    // missing afterwards, the recovery step reports that.
    await run.until(async () =>
      (await application.read()).groups.some(
        (podGroup) => podGroup.object === object && podGroup.replicas >= replicas,
      ),
    );
  };
  // Do not wait for the scale-down if other faults overlap with it, because they may block the
  // controller.
  if (step.atMs !== undefined) return { heal };
  const graceMs = Math.min(
    1000 * (group.podSpec.terminationGracePeriodSeconds ?? 30),
    GRACE_MS_MAX,
  );
  await run.confirm(
    `the controller of ${object} did not remove a member`,
    isSmaller,
    run.setting.timeoutMs + graceMs,
  );
  application.expected.delete(object);
  await run.until(
    async () => whatIsNotReady(await application.read()).length === 0,
    SMALLER_MS_MAX,
  );
  return { heal };
};

async function resizerOf(run: Run, group: PodGroup) {
  const found = await run.application.ownerOf(group);
  if (!found)
    return group.controller && ((replicas: number) => patchSpec(run, group, { replicas }));
  const field = SIZE_FIELDS.find((name) => found.owner.spec?.[name] === group.replicas);
  if (field === undefined) return undefined;
  return async (replicas: number) => {
    const body = { spec: { [field]: replicas } };
    await run.client.transport.request({
      method: 'PATCH',
      path: found.path,
      contentType: 'application/merge-patch+json',
      body,
    });
  };
}
