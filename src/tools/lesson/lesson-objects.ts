// Reads, changes and waits for the lesson's objects, without reporting to the learner.
import type {
  Deployment,
  PersistentVolumeClaim,
  Pod,
  StatefulSet,
} from '../../core/api/generated/types.ts';
import { parseOneObject } from '../../core/api/meta/object-arguments.ts';
import { isTerminating, nameOf, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  deployments,
  persistentVolumeClaims,
  pods,
  services,
  statefulSets,
} from '../../core/api/resources.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { assert } from '../../core/base/pure/assert.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import { execInPod } from '../../core/client/exec.ts';
import { objectsOf } from '../../core/client/manifest-objects.ts';
import { namesResource } from '../../core/client/object-words.ts';
import { deleteClaim } from '../../core/volume-guard/guard.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';
import { MANIFESTS, type ManifestName } from './manifests.ts';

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
          action: `run the experiment again; if it times out again, check this machine with ${quotedCommand('ordinal', 'doctor')}`,
        });
      }
      await sleep(this.clock, POLL_MS, this.#signal);
    }
  }

  /** Resolves a target such as `statefulset/db` to its API resource and name. */
  find(target: string) {
    const { type = '', name = '' } = parseOneObject(target) ?? {};
    const resource = RESOURCES.find((definition) => namesResource(definition, type));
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

  /** A PersistentVolume of the learner's may be a folder with files of their own. */
  async assertOwnVolume({ metadata, spec }: Pod): Promise<void> {
    const { emptyDir, persistentVolumeClaim: use } = spec?.volumes?.find(isData) ?? {};
    const claim =
      use &&
      (await this.cluster.client
        .resource(persistentVolumeClaims)
        .get({ namespace, name: use.claimName }));
    if (emptyDir || (claim && claim.spec?.volumeName === `pvc-${uidOf(claim)}`)) return;
    const message = `${metadata.name} has a volume that the experiment has not created, so nothing is written to it`;
    throw new OrdinalError('ORD_LESSON_STUCK', message, { action: 'run the experiment again' });
  }
}

const isData = ({ name }: { name: string }) => name === 'data';

/** The workload comes last in its manifest. */
export const workloadIn = (file: ManifestName) => targetOf(objectsIn(file).at(-1)!).toLowerCase();

const targetOf = (object: KubernetesObject) => `${object.kind}/${nameOf(object)}`;

const selection = (app: string | undefined) => ({
  namespace,
  ...(app === undefined ? {} : { labelSelector: `app=${app}` }),
});
