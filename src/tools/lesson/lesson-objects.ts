// Reads, changes and waits for the lesson's objects, without reporting to the learner.
import type {
  Deployment,
  PersistentVolumeClaim,
  Pod,
  StatefulSet,
} from '../../core/api/generated/types.ts';
import { isTerminating, nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { breakagesOf } from '../../core/api/ordinal/breakage.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  deployments,
  nodes,
  persistentVolumeClaims,
  pods,
  services,
  statefulSets,
} from '../../core/api/resources.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { assert } from '../../core/base/pure/assert.ts';
import type { Client } from '../../core/client/client.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import { execInPod } from '../../core/client/exec.ts';
import { objectsOf } from '../../core/client/manifest-objects.ts';
import { namesResource } from '../../core/client/object-words.ts';
import { deleteClaim } from '../../core/volume-guard/guard.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import { CLAIM_SIZE, MANIFESTS, MEMBER_COUNT, type ManifestName } from './manifests.ts';

/** A cluster dedicated to the lesson, which deletes objects there without asking. */
export interface LessonCluster {
  readonly client: Client;
  readonly connection: HttpConnection;
  /** As `ordinal break node/NAME --stop` and `ordinal heal node/NAME`. */
  turnOff(node: string): Promise<void>;
  heal(node: string): Promise<void>;
}

export const NAMESPACE = 'default';
export const NOTE_FILE = '/data/note';

const RESOURCES: readonly ResourceDefinition[] = [
  deployments,
  statefulSets,
  services,
  persistentVolumeClaims,
];
const POLL_MS = 50;
/**
 * The time limit of each wait. Every step takes a second or two, unless the machine is very busy.
 */
const TIMEOUT_MS = 120_000;

const namespace = NAMESPACE;
const objectsIn = (file: ManifestName) => objectsOf(MANIFESTS[file], file);

export class LessonObjects {
  readonly cluster: LessonCluster;
  readonly clock: Clock;
  readonly #signal: AbortSignal;

  constructor(cluster: LessonCluster, clock: Clock, signal: AbortSignal) {
    this.cluster = cluster;
    this.clock = clock;
    this.#signal = signal;
  }

  /**
   * Waits until `isSo` is true. Throws OrdinalError `ORD_LESSON_STUCK` on a timeout, or the
   * signal's reason if it aborts.
   */
  async until(what: string, isSo: () => Promise<boolean> | boolean): Promise<void> {
    const endMs = monotonicMs(this.clock) + TIMEOUT_MS;
    for (;;) {
      this.#signal.throwIfAborted();
      if (await isSo()) return;
      if (monotonicMs(this.clock) > endMs) {
        throw new OrdinalError('ORD_LESSON_STUCK', `the lesson timed out waiting until ${what}`, {
          action: 'run ordinal doctor to check this machine',
        });
      }
      await sleep(this.clock, POLL_MS, this.#signal);
    }
  }

  /** Resolves a target such as `statefulset/db` to its API resource and name. */
  find(target: string) {
    const [type = '', name = ''] = target.split('/');
    const resource = RESOURCES.find((definition) => namesResource(definition, type.toLowerCase()));
    assert(resource !== undefined, `the lesson has no ${type}`);
    return { objects: this.cluster.client.resource(resource), name: { name, namespace } };
  }

  /** Without `app`, returns all pods. */
  async pods(app?: string): Promise<Pod[]> {
    return (await this.cluster.client.resource(pods).list(selection(app))).items;
  }

  async claims(app: string): Promise<PersistentVolumeClaim[]> {
    return (await this.cluster.client.resource(persistentVolumeClaims).list(selection(app))).items;
  }

  async apply(file: ManifestName): Promise<void> {
    for (const object of objectsIn(file)) {
      const placed = { ...object, metadata: { ...object.metadata, namespace } };
      await this.find(targetOf(object)).objects.apply(placed, {
        fieldManager: 'lesson',
        force: true,
      });
    }
  }

  /** Waits until the workload's pods are all present, updated and ready, and returns them. */
  async settled(target: string): Promise<Pod[]> {
    const { objects, name } = this.find(target);
    let found: Pod[] = [];
    await this.until(`${target} is ready`, async () => {
      const { metadata, spec, status } = (await objects.get(name)) as Deployment | StatefulSet;
      found = await this.pods(name.name);
      const counts = [found.length, status?.updatedReplicas ?? 0, status?.readyReplicas ?? 0];
      const isSeen = status?.observedGeneration === metadata.generation;
      const isWell = found.every((pod) => isRunningReady(pod) && !isTerminating(pod));
      return isSeen && isWell && counts.every((count) => count === spec?.replicas);
    });
    return found;
  }

  async delete(target: string): Promise<void> {
    const { objects, name } = this.find(target);
    await objects.delete(name).catch(ignoring(isNotFound));
  }

  async untilNoPods(app: string): Promise<void> {
    await this.until(
      `the pods of ${app} are gone`,
      async () => (await this.pods(app)).length === 0,
    );
  }

  async deleteClaims(app: string): Promise<void> {
    for (const claim of await this.claims(app))
      await deleteClaim(this.cluster.client, claim, {
        reason: { is: 'own-copy', of: 'the lesson' },
      });
    await this.until(
      `the PVCs of ${app} are gone`,
      async () => (await this.claims(app)).length === 0,
    );
  }

  async exec(pod: string, command: readonly string[]): Promise<{ isDone: boolean; said: string }> {
    const wanted = { namespace, pod, command, signal: this.#signal };
    const { exitCode, stdout, stderr } = await execInPod(this.cluster.connection, wanted);
    return { isDone: exitCode === 0, said: `${stdout.toString()}${stderr.toString()}`.trim() };
  }

  /** Undoes all earlier changes, so that only `file` runs and its volumes have no notes. */
  async reset(file: ManifestName | undefined): Promise<void> {
    const { items } = await this.cluster.client.resource(nodes).list();
    for (const node of items)
      if (breakagesOf(node).length > 0) await this.cluster.heal(nameOf(node));
    const workload = file && objectsIn(file).at(-1);
    const all = (Object.keys(MANIFESTS) as ManifestName[]).flatMap(objectsIn);
    const others = all.filter((object) => nameOf(object) !== workload?.metadata.name);
    await Promise.all(others.map((object) => this.delete(targetOf(object))));
    await Promise.all([...new Set(others.map(nameOf))].map((app) => this.#clear(app)));
    if (!workload) return;
    if (await this.#isSpoilt(workload)) {
      await this.delete(targetOf(workload));
      await this.#clear(nameOf(workload));
    }
    await this.apply(file);
    // The command is retried, because on a node that was just off, pods are reported as ready
    // before they run again.
    await this.until('the notes are wiped', async () => {
      const running = await this.settled(targetOf(workload));
      const wipes = running.map((pod) => this.exec(nameOf(pod), ['rm', '-f', NOTE_FILE]));
      const outcomes = await Promise.allSettled(wipes);
      return outcomes.every((result) => result.status === 'fulfilled' && result.value.isDone);
    });
  }

  /**
   * Whether the workload must be recreated: PVCs cannot shrink, and an unready member may block a
   * corrected template.
   */
  async #isSpoilt(workload: KubernetesObject): Promise<boolean> {
    const [running, claims] = await Promise.all([
      this.pods(nameOf(workload)),
      this.claims(nameOf(workload)),
    ]);
    const isChanged = (claim: PersistentVolumeClaim) =>
      isTerminating(claim) || claim.spec?.resources?.requests?.['storage'] !== CLAIM_SIZE;
    return !running.every(isRunningReady) || claims.length > MEMBER_COUNT || claims.some(isChanged);
  }

  async #clear(app: string): Promise<void> {
    await this.untilNoPods(app);
    await this.deleteClaims(app);
  }
}

const targetOf = (object: KubernetesObject) => `${object.kind}/${nameOf(object)}`;

const selection = (app: string | undefined) => ({
  namespace,
  ...(app === undefined ? {} : { labelSelector: `app=${app}` }),
});
