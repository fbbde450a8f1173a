// Finds Deployments that start a new pod while the old one still has a ReadWriteOnce PVC.
import type { Deployment, PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { objectInNamespaceOf, type Workload } from '../../../catalog/plan/data/workload.ts';
import type { Application } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import { stopCommands, strategyCommand } from '../commands.ts';
import { updateOf } from '../effect/merged-update.ts';
import type { Problem } from '../finding.ts';
import { listText } from '../object-names.ts';

export const rollingUpdateOnRwo: Rule = (change) =>
  [...change.after.workloads].flatMap(([identity, next]): Problem[] => {
    const { before, after } = change;
    const claims = contestedClaims(next, after);
    if (claims.length === 0) return [];
    const { object } = next;
    const old = before.workloads.get(identity);
    const hasClaim = old?.disks.some((disk) => claims.includes(disk.claims[0] ?? ''));
    const rolls = old && hasClaim && changesPods(next, change);
    const message = `${rolls ? 'This upgrade' : 'A rolling update'} starts a new pod while the old one still has the ReadWriteOnce PVC ${listText(claims)}. On another node the new pod hangs, and on the same node two processes share the files.`;
    const lasting = { how: 'Set the strategy of the Deployment to Recreate.' };
    const prepared = {
      how: 'Helm 4 rejects that change, unless you run this just before it:',
      commands: [strategyCommand(object, 'strategy', 'Recreate')],
      asEdit: 'Also set spec.strategy.rollingUpdate to null.',
    };
    if (!rolls)
      return [
        { severity: 'warning', object, message, steps: [lasting, ...(old ? [prepared] : [])] },
      ];
    const how =
      'For this upgrade, stop the old pod first. The upgrade creates the Deployment again:';
    const steps = [lasting, { how, commands: stopCommands(old) }];
    // If the previous version had the same strategy, this upgrade does not introduce the risk.
    const isNew = old.replicas > 0 && contestedClaims(old, before).length === 0;
    return [{ severity: isNew ? 'error' : 'warning', object, message, steps, solved: {} }];
  });

function changesPods({ object }: Workload, { effect, rulesOf }: Change): boolean {
  const versions = effect.outcomeOf(object)?.versions;
  const update = versions && updateOf(versions, rulesOf);
  const templateOf = (deployment: Deployment | undefined) => deployment?.spec?.template;
  return !jsonEqual(templateOf(update?.stored), templateOf(update?.updated));
}

function contestedClaims(workload: Workload, application: Application): string[] {
  const { object, replicas, disks } = workload;
  if (object.kind !== 'Deployment' || replicas === 0) return [];
  const { type, rollingUpdate } = (object as Deployment).spec?.strategy ?? {};
  if (type === 'Recreate' || /^0%?$/.test(String(rollingUpdate?.maxSurge))) return [];
  return disks
    .flatMap(({ claims }) => claims)
    .filter((name) => {
      const reference = ['PersistentVolumeClaim', name] as const;
      const claim = objectInNamespaceOf<PersistentVolumeClaim>(application, workload, reference);
      return claim?.spec?.accessModes?.every((mode) => mode.startsWith('ReadWriteOnce'));
    });
}
