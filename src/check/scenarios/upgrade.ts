// The scenario `upgrade` installs the application over itself or over its previous version, and
// then restarts its members, so that they use whatever the upgrade has changed.
import { nameOf } from '../../api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../api/ordinal/any-set.ts';
import { secrets, statefulSets } from '../../api/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { formatTime } from '../../base/pure/time.ts';
import { install } from '../prepare-cluster.ts';
import { labelOf, membersOf, restartsByTemplate } from '../plan/application-state.ts';
import { changedPasswords } from '../plan/passwords.ts';
import { objectName, type Trial } from '../trial.ts';
import { stopPod } from './restart.ts';

const VERSION_LABELS = ['helm.sh/chart', 'chart', 'app.kubernetes.io/version'];

export async function upgrade(trial: Trial): Promise<void> {
  const { application, setting } = trial;
  const { installer, previous } = setting.options;
  const before = await application.list(secrets);
  trial.step(previous ? 'upgrade from the previous version' : 'install the same version again');
  const refusal = await install(installer, application.cluster, setting.options);
  if (refusal !== undefined) {
    const message = 'The upgrade was rejected.';
    await trial.stop({ reason: 'upgrade-rejected', message, evidence: refusal.split('\n') });
  }
  const after = await application.list(secrets);
  const changed = changedPasswords(before, after, await application.members());
  // A new version may change a password on purpose. Then the members show whether that works.
  if (changed.length > 0 && previous) {
    trial.notes.push(`The upgrade changed a password: ${changed.join('; ')}.`);
  } else if (changed.length > 0) {
    await trial.stop({
      reason: 'password-regenerated',
      message: 'An upgrade with the same chart and values generated a new password.',
      evidence: changed.map((password) => `${password} has changed`),
    });
  }
  await trial.untilReady('the upgrade');
  for (const set of (await application.read()).sets) {
    noteVersionLabels(trial, set);
    await restartSet(trial, set);
  }
}

export function patchSet(trial: Trial, set: AnySet, spec: object): Promise<unknown> {
  const { client } = trial;
  const api =
    set.kind === 'OrdinalSet' ? client.resource(ordinalSets) : client.resource(statefulSets);
  return api.patch(objectName(set), { type: 'merge', body: { spec } });
}

async function restartSet(trial: Trial, set: AnySet): Promise<void> {
  trial.step(`restart ${labelOf(set)}`);
  const after = `the rolling restart of ${labelOf(set)} began`;
  if (restartsByTemplate(set)) {
    const annotations = { 'kubectl.kubernetes.io/restartedAt': formatTime(systemClock.now()) };
    await patchSet(trial, set, { template: { metadata: { annotations } } });
    return await trial.untilReady(after);
  }
  for (const pod of membersOf(set, await trial.application.read()).toReversed()) {
    await stopPod(trial, pod);
    await trial.untilReady(`pod ${nameOf(pod)} was restarted`);
  }
}

function noteVersionLabels(trial: Trial, set: AnySet): void {
  if (set.kind !== 'StatefulSet' || trial.setting.options.previous) return;
  const labels = (set.spec?.volumeClaimTemplates ?? []).map(({ metadata }) => metadata?.labels);
  const label = VERSION_LABELS.find((name) =>
    [...labels, set.spec?.selector?.matchLabels].some((one) => one?.[name] !== undefined),
  );
  if (label === undefined) return;
  trial.notes.push(
    `An immutable field of ${labelOf(set)} has the label ${label}, so the next version may be rejected. Check that with --previous.`,
  );
}
