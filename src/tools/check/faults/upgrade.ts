// The faults `upgrade`, `reinstall` and `rolling-restart` do what a release does to an application.
import type { Secret } from '../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../core/api/meta/object.ts';
import { secrets } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { secretsInSecrets } from '../../catalog/plan/hide-secrets.ts';
import { pathOf } from '../cluster/apply-objects.ts';
import { install } from '../cluster/install.ts';
import { GRACE_MS_MAX } from '../observe/until-ready.ts';
import { allMembers, mainContainerOf, restartsByTemplate } from '../plan/application-state.ts';
import { changedPasswords } from '../plan/passwords.ts';
import type { PodGroup } from '../plan/subject.ts';
import { recover } from '../run/recover.ts';
import { RunStoppedError, type Run } from '../run/run.ts';
import type { Fault } from './fault.ts';
import { stopMember } from './stop-pods.ts';

export const upgrade: Fault = async (run, { members, groups, begin }) => {
  const { installer, options } = run.setting;
  const isFromPrevious = installer === options.previous;
  const before = await run.application.list(secrets);
  begin(
    isFromPrevious ? 'upgrade from the previous version' : 'install the same version again',
    'the upgrade',
  );
  const refusal = await install(
    run.application,
    (isFromPrevious ? options.installer : installer).install,
    options,
  );
  if (refusal !== undefined) {
    throw run.refusal({
      reason: 'upgrade-rejected',
      message: 'The upgrade was rejected.',
      evidence: refusal.split('\n'),
    });
  }
  // The new version may have other groups.
  if (isFromPrevious) run.application.expected.clear();
  if (isFromPrevious) await compareUsers(run, groups);
  const hasChanged = await comparePasswords(run, before, members);
  if (hasChanged && !isFromPrevious) throw new RunStoppedError();
  return undefined;
};

export const reinstall: Fault = async (run, { members, begin }) => {
  const { application } = run;
  const { installer, options, timeoutMs } = run.setting;
  const before = await application.list(secrets);
  begin('uninstall the application', 'the new installation');
  const failure = await installer.uninstall(application.cluster, options);
  if (failure !== undefined)
    throw new Error(`the application could not be uninstalled: ${failure}`);
  const isGone = async () => allMembers(await application.read()).length === 0;
  await run.confirm('the pods outlasted the uninstallation', isGone, timeoutMs + GRACE_MS_MAX);
  run.step('install it again');
  const refusal = await install(application, installer.install, options);
  if (refusal !== undefined) {
    const message = 'The new installation over the remaining objects was rejected.';
    throw run.refusal({ reason: 'upgrade-rejected', message, evidence: refusal.split('\n') });
  }
  if (await comparePasswords(run, before, members)) throw new RunStoppedError();
  return undefined;
};

function userOf({ podSpec }: PodGroup): number | undefined {
  const { securityContext } = mainContainerOf({ metadata: {}, spec: podSpec }) ?? {};
  return securityContext?.runAsUser ?? podSpec.securityContext?.runAsUser;
}

async function compareUsers(run: Run, before: readonly PodGroup[]): Promise<void> {
  for (const next of (await run.application.read()).groups) {
    const old = before.find(({ object }) => object === next.object);
    if (old && userOf(old) !== userOf(next))
      run.record({ kind: 'user', group: next.object, from: userOf(old), to: userOf(next) });
  }
}

/** Returns whether a password of the members has changed. */
async function comparePasswords(run: Run, before: readonly Secret[], members: PodGroup['members']) {
  const after = await run.application.list(secrets);
  for (const password of secretsInSecrets(after)) run.setting.options.secrets.add(password);
  const changed = changedPasswords(
    before,
    after,
    members.map(({ pod }) => pod),
  );
  if (changed.length > 0) run.record({ kind: 'passwords', changed });
  return changed.length > 0;
}

/** Restarts all members in turn, so that they pick up whatever an upgrade has changed. */
export const rollingRestart: Fault = async (run, { groups, step, begin }) => {
  // If the step overlaps with other faults, we do not wait for recovery, and the controller decides
  // when to continue.
  const waits = step.atMs === undefined;
  for (const group of groups) {
    const { object, controller } = group;
    begin(`restart ${object}`, `the rolling restart of ${object} began`);
    if (controller && restartsByTemplate(controller)) {
      const annotations = { 'kubectl.kubernetes.io/restartedAt': formatTime(systemClock.now()) };
      await patchSpec(run, group, { template: { metadata: { annotations } } });
      if (waits) await recover(run);
      continue;
    }
    for (const { name } of group.members.toReversed().slice(0, waits ? undefined : 1)) {
      const member = allMembers(await run.application.read()).find(
        (checkedMember) => checkedMember.name === name,
      );
      if (member) await stopMember(run, member);
      if (waits) await recover(run);
    }
  }
  return undefined;
};

export async function patchSpec(
  { client }: Run,
  { controller, object }: PodGroup,
  spec: object,
): Promise<void> {
  const path = controller && (await pathOf(client, controller, namespaceOf(controller)));
  if (path === undefined) throw new Error(`${object} cannot be changed`);
  await client.transport.request({
    method: 'PATCH',
    path,
    contentType: 'application/merge-patch+json',
    body: { spec },
  });
}
