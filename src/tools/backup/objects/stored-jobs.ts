// Keeps a restore from running Jobs again, and writes the notes that name the affected Jobs. Pure.
import type { Job } from '../../../core/api/generated/types.ts';
import { apiGroupOf, groupKindOf } from '../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import { byNamespace } from './claim-users.ts';
import {
  isTemporaryObject,
  isFinishedPodOrJob,
  isRecreatedByController,
} from './stored-objects.ts';

/**
 * How many Job names are listed. A namespace may keep thousands of Jobs, and a backup's description
 * has to stay small because it is read every hour.
 */
const NAMES_MAX = 50;

const isJob = (object: KubernetesObject): object is Job => groupKindOf(object) === 'batch/Job';

/**
 * True for a finished Job that the user has created. A CronJob's Jobs do not count, because nothing
 * waits for them by name.
 */
export const isFinishedJob = (object: KubernetesObject) =>
  isJob(object) &&
  isFinishedPodOrJob(object) &&
  !isRecreatedByController(object) &&
  !isTemporaryObject(object);

export const finishedJobsOf = (namespace: string) => `finished Jobs of namespace ${namespace}`;

export function finishedJobNotes(objects: readonly KubernetesObject[]): LeftOutItem[] {
  return byNamespace(objects.filter(isFinishedJob)).map((jobs) => {
    const names = jobs.slice(0, NAMES_MAX).map(nameOf).join(', ');
    const more = jobs.length > NAMES_MAX ? ` and ${jobs.length - NAMES_MAX} more` : '';
    const reason = `a restore does not create ${names}${more}, which would run again; if a pod waits for such a Job, apply it yourself`;
    return { what: finishedJobsOf(namespaceOf(jobs[0]!)), reason };
  });
}

/** The command that resumes a Job, a CronJob or an operator's schedule, for a sentence. */
export function resumeAdvice(object: KubernetesObject, field = 'suspend'): string {
  const [kind, group] = [object.kind.toLowerCase(), apiGroupOf(object)];
  const target = group === 'batch' ? [kind] : ['--type=merge', `${kind}.${group}`];
  const patch = JSON.stringify({ spec: { [field]: false } });
  const place = [nameOf(object), '-n', namespaceOf(object)];
  return quotedCommand('kubectl', 'patch', ...target, ...place, '-p', patch);
}

/**
 * Returns a suspended copy of a Job that would otherwise start, with a note for the user. Undefined
 * for any other object.
 */
export function suspendedJob(
  object: KubernetesObject,
): { object: Job; caveat: string } | undefined {
  if (!isJob(object) || !object.spec || object.spec.suspend) return undefined;
  return {
    object: { ...object, spec: { ...object.spec, suspend: true } },
    caveat: `it is suspended, because it may have done its work since the backup; to run it again: ${resumeAdvice(object)}`,
  };
}
