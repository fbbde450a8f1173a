// The scenario `crash` kills the containers of each member, which then restart in the same pod.
import { nameOf } from '../../api/meta/object.ts';
import { pods } from '../../api/resources.ts';
import { restartsOf } from '../plan/application-state.ts';
import { objectName, type Trial } from '../trial.ts';

export async function crash(trial: Trial): Promise<void> {
  for (const member of await trial.application.members()) {
    const pod = await trial.client.resource(pods).get(objectName(member));
    trial.step(`kill ${nameOf(pod)}`);
    await trial.inject({ resource: pods, ...objectName(pod) }, 'kill');
    // Until then, the pod's status may still be the one from before the fault.
    await trial.until(async () => {
      const current = await trial.reread(pod);
      return !current || restartsOf(current) > restartsOf(pod);
    });
    await trial.untilReady(`${nameOf(pod)} was killed with SIGKILL`);
  }
}
