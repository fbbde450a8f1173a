// A Job is complete when as many pods have succeeded as it asks for, has failed when more have
// failed than it allows, and makes no pods after either.
import { storedObjectOf } from '../../../src/cluster/apiserver/registry/stored-view.ts';
import type { Job, Pod } from '../../../src/core/api/generated/types.ts';
import { isConditionTrue } from '../../../src/core/api/meta/conditions.ts';
import { controllerOf, isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import { jobs } from '../../../src/core/api/other-resources.ts';
import { pods } from '../../../src/core/api/resources.ts';
import type { AppsContext } from './apps.ts';

/** When the pods of a Job have ended, by uid. */
interface Ends {
  readonly succeeded: Map<string, number>;
  readonly failed: Map<string, number>;
}

export class JobPromise {
  readonly #context: AppsContext;
  /** By uid of the Job. */
  readonly #ends = new Map<string, Ends>();

  constructor(context: AppsContext) {
    this.#context = context;
    context.history.onEvent(({ type, entry }, resource) => {
      if (resource === pods) this.#see(storedObjectOf<Pod>(entry).object, type === 'delete');
    });
  }

  #endsOf(uid: string): Ends {
    const ends = this.#ends.get(uid) ?? { succeeded: new Map(), failed: new Map() };
    this.#ends.set(uid, ends);
    return ends;
  }

  /** A pod that is taken away before its end has failed. */
  #see(pod: Pod, isGone: boolean): void {
    const owner = controllerOf(pod);
    if (owner?.kind !== 'Job') return;
    const { succeeded, failed } = this.#endsOf(owner.uid);
    const uid = uidOf(pod);
    const phase = pod.status?.phase;
    if (succeeded.has(uid) || failed.has(uid)) return;
    const nowMs = this.#context.world.elapsedMs;
    if (phase === 'Succeeded') succeeded.set(uid, nowMs);
    else if (phase === 'Failed' || isTerminating(pod) || isGone) failed.set(uid, nowMs);
  }

  /** The controllers have created this pod. */
  created(pod: Pod): void {
    const { history, world, staleness } = this.#context;
    const job = [...history.objects(jobs).values()].find(
      (object) => uidOf(object) === controllerOf(pod)?.uid,
    );
    if (!job) return;
    const { completions = 1, backoffLimit = 6 } = job.spec ?? {};
    const { succeeded, failed } = this.#endsOf(uidOf(job));
    const known = (ends: Ends['failed']) =>
      [...ends.values()].filter((atMs) => atMs < staleness.sinceMs).length;
    if (known(succeeded) < completions && known(failed) <= backoffLimit) return;
    world.fail(
      'jobKeepsToItsLimits',
      `${nameOf(pod)} is created for ${nameOf(job)}, which is over`,
    );
  }

  /** What is not as it should be, when no faults are left. */
  unfinished(): string[] {
    return [...this.#context.history.objects(jobs).values()].flatMap((job) => {
      const wrong = this.#wrongEnd(job);
      return wrong === undefined ? [] : [`job ${nameOf(job)} ${wrong}`];
    });
  }

  #wrongEnd(job: Job): string | undefined {
    const { spec, status } = job;
    const { completions = 1, backoffLimit = 6 } = spec ?? {};
    const { succeeded, failed } = this.#endsOf(uidOf(job));
    if (isConditionTrue(status?.conditions, 'Complete')) {
      const isRight = succeeded.size >= completions && status?.succeeded === completions;
      return isRight ? undefined : `is complete with ${succeeded.size} of ${completions}`;
    }
    if (!isConditionTrue(status?.conditions, 'Failed')) return 'does not end';
    return failed.size > backoffLimit ? undefined : `has failed with ${failed.size} failures`;
  }
}
