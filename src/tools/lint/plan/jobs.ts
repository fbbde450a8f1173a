// The Jobs and hooks that mount a PVC. Their pods keep it in use even after they have finished.
import { nameOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { isHook, objectsOfKind, type Application } from './application.ts';
import { deleteCommand, kubectlNear } from './commands.ts';
import type { Command } from './finding.ts';
import { podsOf, type Workload } from './workload.ts';

/** By the `NAMESPACE/NAME` of a PVC. It keeps the rules linear when many PVCs are renamed. */
const INDEXES = new WeakMap<Application, Map<string, Workload[]>>();

function indexOf(application: Application): Map<string, Workload[]> {
  const index = new Map<string, Workload[]>();
  const hookPods = objectsOfKind(application, 'Pod').filter(isHook);
  for (const job of [...objectsOfKind(application, 'Job'), ...hookPods].map(podsOf)) {
    for (const claim of job.disks.flatMap(({ claims }) => claims)) {
      append(index, `${job.namespace}/${claim}`, job);
    }
  }
  INDEXES.set(application, index);
  return index;
}

export function jobsOn(application: Application, namespace: string, claims: readonly string[]) {
  const index = INDEXES.get(application) ?? indexOf(application);
  return [...new Set(claims.flatMap((claim) => index.get(`${namespace}/${claim}`) ?? []))];
}

/** Removes the pods that the jobs have left. A generated name is not known. */
export function clearCommands(jobs: readonly Workload[]): Command[] {
  const named = jobs.map(({ object }) => object).filter((object) => nameOf(object) !== '');
  const commands = named.map((object) =>
    isHook(object)
      ? deleteCommand(object, '--cascade=foreground')
      : // A Job that is no hook stays, because the upgrade would run it again.
        kubectlNear(object, 'delete', 'pod', `--selector=job-name=${nameOf(object)}`, FINISHED),
  );
  return [...new Map(commands.map((one) => [one.args.join(' '), one])).values()];
}

const FINISHED =
  '--field-selector=status.phase!=Pending,status.phase!=Running,status.phase!=Unknown';
