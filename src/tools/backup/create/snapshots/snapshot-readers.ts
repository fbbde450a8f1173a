// The helper pods that mount the copies of snapshots. There is one at a time, for one member.
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  createHelper,
  mountAll,
  type Helper,
  type HelperPodRequirements,
  type HelperRequest,
} from '../../../../core/volume-copy/helper-job.ts';
import type { LeasedJob } from '../../../../core/volume-copy/leased-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { runningUserOf } from '../../../../core/volume-copy/running-user.ts';
import { mountRequestsOf, type ClaimUser } from '../../objects/claim-users.ts';

/** The name of a PVC that the helper of this Job mounts. */
export const snapshotClaimName = (job: string, at: number) => `${job}-${at}`;

export function snapshotReaderRequest(
  cluster: OpenCluster,
  { member, claims }: ClaimUser,
  needs: HelperPodRequirements,
): HelperRequest {
  return {
    ...needs,
    namespace: namespaceOf(claims[0] ?? {}),
    member,
    // The snapshots of node-local drivers can be restored on their own node only.
    placement: 'near-member',
    volumes: [],
    findUser: () => runningUserOf(cluster, member),
  };
}

export class SnapshotReaderPods {
  readonly #cluster: OpenCluster;
  readonly #job: LeasedJob;
  readonly #needs: HelperPodRequirements;
  readonly #work: OperationContext;
  #current: { readonly user: ClaimUser; readonly helper: Promise<Helper | undefined> } | undefined;
  #count = 0;

  /** `job` owns the helpers. */
  constructor(
    cluster: OpenCluster,
    { job, needs }: { job: LeasedJob; needs: HelperPodRequirements },
    work: OperationContext,
  ) {
    this.#needs = needs;
    this.#cluster = cluster;
    this.#job = job;
    this.#work = work;
  }

  /** Creates the first helper before it is needed. If that fails, `next` tries again. */
  async prepare(user: ClaimUser): Promise<void> {
    await this.#create(user).catch(() => {});
  }

  /** Removes the helper of another member first, because a quota may allow only one. */
  async next(user: ClaimUser): Promise<Helper> {
    const prepared = this.#current?.user === user && (await this.#current.helper);
    if (prepared) return prepared;
    await this.remove();
    return await this.#create(user);
  }

  async remove(): Promise<void> {
    await (await this.#current?.helper)?.remove();
  }

  #create(user: ClaimUser): Promise<Helper> {
    const { owner } = this.#job;
    const name = `${owner.name}-${this.#count++}`;
    const copies = mountRequestsOf(user.claims).map((mount, at) => ({
      ...mount,
      claim: snapshotClaimName(name, at),
    }));
    const volumes = mountAll(copies, { readOnly: true });
    const request = {
      ...snapshotReaderRequest(this.#cluster, user, this.#needs),
      name,
      owner,
      volumes,
    };
    const helper = createHelper(this.#cluster, request, this.#work);
    this.#current = { user, helper: helper.catch(() => undefined) };
    return helper;
  }
}
