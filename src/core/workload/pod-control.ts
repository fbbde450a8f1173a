// Creates and deletes pods for an owner, and records the events.
import type { Pod } from '../api/generated/types.ts';
import { nameOf, namespacedName, uidOf, type KubernetesObject } from '../api/meta/object.ts';
import { isConflict, isNamespaceTerminating, isNotFound } from '../api/meta/status-error.ts';
import { pods } from '../api/resources.ts';
import { errorMessage } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import type { EventRecorder } from '../client/controller-context.ts';
import type { OwnWrites } from './own-writes.ts';

export interface PodControl {
  /**
   * Creates the pod, or throws the API server's error. No failure event is recorded if the
   * namespace is terminating.
   */
  create(owner: KubernetesObject, pod: Pod): Promise<Pod>;
  /** Succeeds also if the pod was already deleted or recreated. */
  delete(owner: KubernetesObject, pod: Pod): Promise<void>;
}

export function createPodControl({
  client,
  recorder,
  writes,
}: {
  client: Client;
  recorder: EventRecorder;
  writes: OwnWrites;
}): PodControl {
  const api = client.resource(pods);
  return {
    async create(owner, pod) {
      try {
        const created = await api.create(pod);
        writes.record(owner, created);
        const message = `Created pod: ${nameOf(created)}`;
        recorder.event(owner, 'Normal', { reason: 'SuccessfulCreate', message });
        return created;
      } catch (error) {
        const message = `Error creating: ${errorMessage(error)}`;
        if (!isNamespaceTerminating(error)) {
          recorder.event(owner, 'Warning', { reason: 'FailedCreate', message });
        }
        throw error;
      }
    },
    async delete(owner, pod) {
      const name = namespacedName(pod);
      try {
        const deleted = await api.delete(name, { preconditions: { uid: uidOf(pod) } });
        if ('spec' in deleted) writes.record(owner, deleted);
        const message = `Deleted pod: ${nameOf(pod)}`;
        recorder.event(owner, 'Normal', { reason: 'SuccessfulDelete', message });
      } catch (error) {
        // A failed UID precondition means that the pod was recreated. Other conflicts are errors.
        const isAnother = isConflict(error) && errorMessage(error).includes('Precondition failed');
        if (isNotFound(error) || isAnother) return;
        const message = `Error deleting: ${errorMessage(error)}`;
        recorder.event(owner, 'Warning', { reason: 'FailedDelete', message });
        throw new Error(`unable to delete pods: ${errorMessage(error)}`, { cause: error });
      }
    },
  };
}
