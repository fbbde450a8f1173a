// Waits until the container of a helper's Job runs, and reports within seconds why it does not.
import { claimNames } from '../api/core/volume/claims-of-pod.ts';
import type { Event, OwnerReference, Pod } from '../api/generated/types.ts';
import { nameOf, uidOf, controllerOf, isTerminating } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { events, persistentVolumeClaims, pods } from '../api/resources.ts';
import { monotonicMs, systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import { pollUntilDefined } from '../client/poll.ts';
import { BACKUP_MANAGER } from './leased-job.ts';
import { NodeWait, Unschedulable } from './node-wait.ts';
import { timeoutOf, type OperationContext } from './operation-context.ts';
import { progressOf } from './plan/pod-progress.ts';
import { SecondMountRefused } from './second-mount.ts';

/**
 * The scheduling gate that holds a helper pod until its PVCs exist. The PVCs are created after the
 * Job, because the Job owns them.
 */
export const CLAIMS_GATE = 'ordinal.dev/claims';

/**
 * How long an unschedulable helper pod is tolerated, because a terminating pod may block it for a
 * moment.
 */
const UNSCHEDULABLE_MS_MAX = 6000;
const EVENTS_EVERY_MS = 2000;
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
/**
 * Matches a driver's refusal to mount a volume a second time. CSI prescribes the code
 * FailedPrecondition for this, but few drivers use it.
 */
const IN_USE = /already (mounted|published)|in use|busy|FailedPrecondition/i;
const MISSING_VOLUME = /persistentvolume "([^"]+)" not found/;

export interface AwaitedHelper {
  readonly namespace: string;
  readonly job: Pick<OwnerReference, 'name' | 'uid'>;
  readonly container: string;
  readonly claims: readonly string[];
  /** For messages. */
  readonly member: string;
  /** The only node on which the pod can run, if it has one. */
  readonly node: string | undefined;
}

/** Throws OrdinalError `ORD_HELPER_POD` or `ORD_TIMEOUT`. */
export async function awaitHelper(
  client: Client,
  helper: AwaitedHelper,
  work: OperationContext,
): Promise<Pod> {
  const watch = new HelperWatch(client, helper, work);
  return await pollUntilDefined(() => watch.look(), {
    what: `the helper pod for ${helper.member} is running in namespace ${helper.namespace}`,
    reason: () => watch.obstacle,
    timeoutMs: timeoutOf(work),
    signal: work.signal,
    isEager: true,
  });
}

class HelperWatch {
  /** The most recent reason why the pod has not started. */
  obstacle: string | undefined;
  readonly #client: Client;
  readonly #helper: AwaitedHelper;
  readonly #work: OperationContext;
  readonly #reported = new Set<string>();
  #eventsReadMs = monotonicMs(systemClock);
  readonly #nodeWait: NodeWait;

  constructor(client: Client, helper: AwaitedHelper, work: OperationContext) {
    this.#client = client;
    this.#helper = helper;
    this.#work = work;
    this.#nodeWait = new NodeWait(client, UNSCHEDULABLE_MS_MAX);
  }

  async look(): Promise<Pod | undefined> {
    const { namespace, job, container } = this.#helper;
    const labelSelector = `batch.kubernetes.io/job-name=${job.name}`;
    const [pod] = (await this.#client.resource(pods).list({ namespace, labelSelector })).items;
    if (pod) {
      await this.#removeGate(pod);
      const progress = progressOf(pod, container);
      if (progress.state === 'running') return pod;
      if (progress.state === 'succeeded') throw this.#failure('exited unexpectedly');
      if (progress.state === 'failed') {
        const lacksShell = progress.reason.includes('executable file not found');
        const action = lacksShell
          ? 'use --image to choose an image with sh and GNU tar'
          : undefined;
        throw this.#failure(`failed: ${progress.reason}`, action);
      }
      if (progress.state === 'refused') {
        const action = 'use --image to choose an image that the cluster can pull and run';
        throw this.#failure(`cannot start: ${progress.reason}`, action);
      }
      if (progress.state === 'unschedulable') await this.#onUnschedulable(progress.reason);
      else this.#nodeWait.reset();
    }
    await this.#readEvents(pod);
    return undefined;
  }

  async #removeGate(pod: Pod): Promise<void> {
    const gates = pod.spec?.schedulingGates ?? [];
    if (!gates.some(({ name }) => name === CLAIMS_GATE)) return;
    const body = { spec: { schedulingGates: gates.filter(({ name }) => name !== CLAIMS_GATE) } };
    const name = { namespace: this.#helper.namespace, name: nameOf(pod) };
    await this.#client.resource(pods).patch(name, { type: 'merge', body });
  }

  async #onUnschedulable(reason: string): Promise<void> {
    this.obstacle = reason;
    if (await this.#concernsEarlierClaim(reason)) return this.#nodeWait.reset();
    const { node } = this.#helper;
    const { isHopeless, news } = await this.#nodeWait.judge({ reason, node });
    if (news) this.#report(news);
    if (!isHopeless) return;
    const isFull = node !== undefined && /Insufficient|Too many pods/.test(reason);
    throw new Unschedulable(this.#title, reason, isFull ? fullNodeAdvice(node) : undefined);
  }

  /**
   * After an outage, the scheduler may still see an earlier PVC of the same name, whose volume is
   * gone. It tries the pod again when it has seen the new PVC.
   */
  async #concernsEarlierClaim(reason: string): Promise<boolean> {
    const missing = MISSING_VOLUME.exec(reason)?.[1];
    if (!missing) return false;
    return (await this.#readClaims()).every((claim) => claim?.spec?.volumeName !== missing);
  }

  /**
   * Checks the helper's warning events. Most warnings are only reported while the wait continues,
   * because storage drivers retry failed operations.
   */
  async #readEvents(pod: Pod | undefined): Promise<void> {
    if (monotonicMs(systemClock) - this.#eventsReadMs < EVENTS_EVERY_MS) return;
    this.#eventsReadMs = monotonicMs(systemClock);
    for (const { reason, message = '' } of await this.#warningsOf(pod)) {
      if (reason === 'FailedCreate' && !pod) throw this.#failure(`was refused: ${message}`);
      // Only this event shows that the pod failed, because the Job and its pod are deleted right
      // after a failure.
      if (reason === 'BackoffLimitExceeded' && !pod) throw this.#failure('failed before it ran');
      if (reason === 'FailedScheduling' || reason === 'FailedCreate') continue;
      this.obstacle = `${reason}: ${message}`;
      if (reason === 'FailedMount' && IN_USE.test(message))
        await this.#refuseSecondMount(message, (user) => uidOf(user) !== uidOf(pod ?? {}));
      // The member was replaced since the helper's node was chosen, and took its volume along.
      if (message.startsWith('Multi-Attach'))
        await this.#refuseSecondMount(message, (user) => runsElsewhere(user, pod));
      if (message.includes('PVC is not bound')) await this.#selectNode(pod?.spec?.nodeName);
      // Do not report this transient error. The node authorizer needs a moment to learn that the
      // node may read the pod's PVCs.
      if (message.includes('no relationship found')) continue;
      this.#report(`is still waiting: ${this.obstacle}`);
    }
  }

  /**
   * Throws SecondMountRefused if an application pod has one of the PVCs mounted. Terminating pods
   * and other helpers are ignored, because they release their mounts by themselves.
   */
  async #refuseSecondMount(cause: string, isInTheWay: (user: Pod) => boolean): Promise<void> {
    const { namespace, claims } = this.#helper;
    const user = (await this.#client.resource(pods).list({ namespace })).items
      .filter(
        (pod) =>
          pod.spec?.nodeName &&
          !isTerminating(pod) &&
          /^(Pending|Running)$/.test(pod.status?.phase ?? ''),
      )
      .filter((pod) => isInTheWay(pod) && !controllerOf(pod)?.name.startsWith(BACKUP_MANAGER))
      .find((pod) => claimNames(pod).some((claim) => claims.includes(claim)));
    if (user) throw new SecondMountRefused(user, cause);
  }

  /**
   * Sets the selected-node annotation on the helper's unbound PVCs. After an outage, the scheduler
   * may still see an earlier, bound PVC of the same name. It then assigns the pod to a node without
   * requesting a volume, and never revisits the pod.
   */
  async #selectNode(node: string | undefined): Promise<void> {
    const { namespace, claims } = this.#helper;
    const api = this.#client.resource(persistentVolumeClaims);
    for (const name of node ? claims : []) {
      const { metadata, spec } = await api.get({ namespace, name });
      if (spec?.volumeName || metadata.annotations?.[SELECTED_NODE]) continue;
      const body = { metadata: { uid: metadata.uid, annotations: { [SELECTED_NODE]: node } } };
      await api.patch({ namespace, name }, { type: 'merge', body });
    }
  }

  async #warningsOf(pod: Pod | undefined): Promise<Event[]> {
    const { namespace, job } = this.#helper;
    const selection = { namespace, fieldSelector: 'type=Warning' };
    const list = await this.#client.resource(events).list(selection).catch(ignoring(isForbidden));
    const unbound = (await this.#readClaims()).filter((claim) => claim?.status?.phase !== 'Bound');
    const uids = new Set([pod, ...unbound].flatMap((object) => (object ? uidOf(object) : [])));
    return (list?.items ?? []).filter(
      ({ involvedObject: { uid = '' } }) => uid === job.uid || uids.has(uid),
    );
  }

  #readClaims() {
    const { namespace, claims } = this.#helper;
    const api = this.#client.resource(persistentVolumeClaims);
    return Promise.all(
      claims.map((name) => api.get({ namespace, name }).catch(ignoring(isNotFound))),
    );
  }

  #report(text: string): void {
    if (this.#reported.has(text)) return;
    this.#reported.add(text);
    this.#work.warn(`the helper pod for ${this.#helper.member} ${text}`);
  }

  get #title(): string {
    return `the helper pod for ${this.#helper.member} in namespace ${this.#helper.namespace}`;
  }

  #failure(text: string, action?: string): OrdinalError {
    return new OrdinalError('ORD_HELPER_POD', `${this.#title} ${text}`, { action });
  }
}

const fullNodeAdvice = (node: string) =>
  `the helper pod must run on node ${node}, to which the volume is attached, so make room for it there by moving another pod; a backup from volume snapshots can use any node`;

const runsElsewhere = ({ spec, status }: Pod, helper: Pod | undefined) =>
  status?.phase === 'Running' && spec?.nodeName !== helper?.spec?.nodeName;
