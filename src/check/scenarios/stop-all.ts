// The scenario `stop-all` deletes all members at once, as the replacement of a node pool does.
import { nameOf } from '../../api/meta/object.ts';
import { nodes } from '../../api/resources.ts';
import type { Trial } from '../trial.ts';
import { cordon } from './drain.ts';
import { stopPod } from './restart.ts';

export async function stopAll(trial: Trial): Promise<void> {
  const members = await trial.application.members();
  const names = (await trial.application.list(nodes)).map(nameOf);
  // The cordons keep the first member from returning while another one is still running.
  for (const name of names) await cordon(trial, name, true);
  trial.step('delete all pods');
  await Promise.all(members.map((pod) => stopPod(trial, pod)));
  trial.step('let the pods start again');
  for (const name of names) await cordon(trial, name, false);
  await trial.untilReady('all members were stopped');
}
