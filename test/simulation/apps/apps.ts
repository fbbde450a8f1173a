// Deployments, Jobs and DaemonSets beside a database: each is held to its own promise by what its
// controllers make and delete.
import type { Deployment, Pod } from '../../../src/core/api/generated/types.ts';
import { isTerminating, nameOf, type Json } from '../../../src/core/api/meta/object.ts';
import { deployments, pods } from '../../../src/core/api/resources.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import type { History } from '../history.ts';
import { isReady } from '../plan-rules.ts';
import type { World } from '../world.ts';
import { DaemonSetPromise } from './daemonset-promise.ts';
import { DeploymentPromise, isOfReplicaSet } from './deployment-promise.ts';
import { JobPromise } from './job-promise.ts';
import type { Staleness } from './staleness.ts';

export interface AppsContext {
  readonly history: History;
  readonly world: World;
  readonly staleness: Staleness;
}

export class Apps {
  readonly #history: History;
  readonly #deployment: DeploymentPromise;
  readonly #job: JobPromise;
  readonly #daemonSet: DaemonSetPromise;

  constructor(context: AppsContext) {
    this.#history = context.history;
    this.#deployment = new DeploymentPromise(context);
    this.#job = new JobPromise(context);
    this.#daemonSet = new DaemonSetPromise(context);
  }

  /** A write of the controllers that has taken effect. */
  effect({ method, path }: TransportRequest, reply: Json): void {
    const pod = reply as unknown as Pod;
    if (method === 'POST' && path.endsWith('/pods')) {
      this.#job.created(pod);
      this.#daemonSet.created(pod);
    } else if (method === 'DELETE' && path.includes('/pods/')) {
      this.#deployment.deleted(pod);
      this.#daemonSet.deleted(pod);
    }
  }

  /** What is not as it should be, when no faults are left. */
  unfinished(): string[] {
    const wrong = [...this.#history.objects(deployments).values()].flatMap((deployment) =>
      this.#isRolledOut(deployment) ? [] : [`${nameOf(deployment)} is not rolled out`],
    );
    return [...wrong, ...this.#job.unfinished(), ...this.#daemonSet.unfinished()];
  }

  /** As many pods as asked for, all of the present template, and the status says so. */
  #isRolledOut({ metadata, spec, status }: Deployment): boolean {
    const { replicas = 1, template } = spec ?? {};
    const own = [...this.#history.objects(pods).values()].filter(
      (pod) => isOfReplicaSet(pod) && !isTerminating(pod),
    );
    const image = template?.spec?.containers[0]?.image;
    return (
      own.length === replicas &&
      own.every((pod) => isReady(pod) && pod.spec?.containers[0]?.image === image) &&
      status?.observedGeneration === metadata.generation &&
      (status?.availableReplicas ?? 0) === replicas &&
      (status?.updatedReplicas ?? 0) === replicas
    );
  }
}
