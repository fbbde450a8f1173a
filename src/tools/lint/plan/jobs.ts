// The Jobs and hooks that mount a PVC. Their pods keep it in use even after they have finished.
import { nameOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { podWorkloadOf, type Workload } from '../../catalog/plan/data/workload.ts';
import { isHook, objectsOfKind, type Application } from './application.ts';
import { deleteCommand, kubectlInNamespaceOf } from './commands.ts';
import type { Command } from './finding.ts';

/**
 * Caches each application's Jobs by the `NAMESPACE/NAME` of their PVCs, which keeps the rules
 * linear when many PVCs are renamed.
 */
const INDEXES = new WeakMap<Application, Map<string, Workload[]>>();

function indexOf(application: Application): Map<string, Workload[]> {
  const index = new Map<string, Workload[]>();
  const hookPods = objectsOfKind(application, 'Pod').filter(isHook);
  for (const job of [...objectsOfKind(application, 'Job'), ...hookPods].map(podWorkloadOf)) {
    for (const claim of job.disks.flatMap(({ claims }) => claims)) {
      append(index, `${job.namespace}/${claim}`, job);
    }
  }
  INDEXES.set(application, index);
  return index;
}

export function jobsMounting(
  application: Application,
  namespace: string,
  claims: readonly string[],
) {
  const index = INDEXES.get(application) ?? indexOf(application);
  return [...new Set(claims.flatMap((claim) => index.get(`${namespace}/${claim}`) ?? []))];
}

/**
 * The commands that remove the finished pods of the jobs. Jobs with a generated name are skipped,
 * because that name is unknown.
 */
export function deleteJobPodsCommands(jobs: readonly Workload[]): Command[] {
  const named = jobs.map(({ object }) => object).filter((object) => nameOf(object) !== '');
  const commands = named.map((object) =>
    isHook(object)
      ? deleteCommand(object, '--cascade=foreground')
      : // A Job that is no hook stays, because the upgrade would run it again.
        kubectlInNamespaceOf(
          object,
          'delete',
          'pod',
          `--selector=job-name=${nameOf(object)}`,
          FINISHED,
        ),
  );
  return [...new Map(commands.map((command) => [command.args.join(' '), command])).values()];
}

const FINISHED =
  '--field-selector=status.phase!=Pending,status.phase!=Running,status.phase!=Unknown';
