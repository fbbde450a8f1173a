// The faults `power-loss` and `partition` take nodes away for a while.
import { healTarget } from '../../../cluster/faults/inject-faults.ts';
import { isConditionTrue } from '../../../core/api/meta/conditions.ts';
import { nodes } from '../../../core/api/resources.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { allMembers } from '../plan/application-state.ts';
import type { Run } from '../run/run.ts';
import { breakAll, type Fault, type ActiveFault } from './fault.ts';
import { untilRestarted } from './processes.ts';

const targetsOf = (names: readonly string[]) => names.map((name) => ({ resource: nodes, name }));

async function membersOn(run: Run, names: readonly string[]) {
  return allMembers(await run.application.read()).filter(({ pod }) =>
    names.includes(pod.spec?.nodeName ?? ''),
  );
}

export const powerLoss: Fault = async (run, { nodes: names, begin }) => {
  const running = (await membersOn(run, names)).filter(
    ({ pod }) => pod.status?.phase === 'Running',
  );
  const what = names.join(', ');
  begin(`${what} ${names.length > 1 ? 'lose' : 'loses'} power`, `the power failure of ${what}`);
  await breakAll(run, targetsOf(names), 'power-loss');
  return outage(run, names, () => untilRestarted(run, running));
};

export const partition: Fault = async (run, { nodes: names, members, begin }) => {
  // A client is started on the partitioned node, so that a leader that has lost its peers still
  // gets requests.
  const [node = ''] = names;
  const groups = members.map(({ group }) => group);
  const affected = run.setting.workloads.filter(({ database }) =>
    database.groups.some((group) => groups.includes(group)),
  );
  const stops = await Promise.all(affected.map((workload) => workload.startOnCutNode(node)));
  const what = names.join(', ');
  begin(`${what} ${names.length > 1 ? 'are' : 'is'} cut off`, `the partition of ${what} had ended`);
  await breakAll(run, targetsOf(names), 'cut');
  return outage(run, names, () => Promise.all(stops.map((stop) => stop())));
};

function outage(
  run: Run,
  names: readonly string[],
  afterReturn: () => Promise<unknown>,
): ActiveFault {
  const away = names.join(', ');
  const isNodeReady = async (name: string) =>
    isConditionTrue((await run.client.resource(nodes).get({ name })).status?.conditions, 'Ready');
  return {
    away,
    untilNoticed: () =>
      run.confirm(
        `the members on ${away} stayed ready`,
        async () => !(await membersOn(run, names)).some(({ pod }) => isUp(pod)),
      ),
    async heal() {
      run.step(`${away} ${names.length > 1 ? 'return' : 'returns'}`);
      await Promise.all(targetsOf(names).map((target) => healTarget(run.client, target)));
      for (const name of names) {
        if (!(await run.until(() => isNodeReady(name))))
          throw new Error(`node ${name} did not return`);
      }
      await afterReturn();
    },
  };
}
