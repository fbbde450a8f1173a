// Users: they reach the server over a quiet network, and try again when it is not there.
import type { StatefulSet } from '../../src/core/api/generated/types.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../src/core/api/meta/object.ts';
import { applyStrategicMerge } from '../../src/core/api/meta/patch/strategic-merge.ts';
import { StatusError } from '../../src/core/api/meta/status-error.ts';
import { builtinTypes } from '../../src/core/api/meta/type-model.ts';
import { type AnySet, ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { customResourceDefinitions } from '../../src/core/api/other-resources.ts';
import type { ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import {
  configMaps,
  roles,
  roleBindings,
  serviceAccounts,
  statefulSets,
  storageClasses,
} from '../../src/core/api/resources.ts';
import { sleep } from '../../src/core/base/clock.ts';
import type { Client } from '../../src/core/client/client.ts';
import { createClient } from '../../src/core/client/create-client.ts';
import type { Transport } from '../../src/core/client/transport.ts';
import type { Link } from './link.ts';
import { NAMESPACE } from './random-set.ts';
import { setResource } from './scenario.ts';
import { SimulatedProcess } from './simulated-process.ts';
import type { World } from './world.ts';

const RETRY_MS = 500;
/** Longer than any fault lasts: who taints a node must be able to take that back. */
const TRIES_MAX = 100;

export class Users {
  readonly client: Client;
  /** A living object that foreign claims belong to. */
  configUid = '';
  readonly #process: SimulatedProcess;

  constructor(world: World, link: Link) {
    this.#process = new SimulatedProcess(world, 'users');
    this.client = createClient(persistent(link.transportFor(this.#process), this.#process));
  }

  get clock() {
    return this.#process.clock;
  }

  /** What a cluster has before anybody uses it. */
  async prepare(): Promise<void> {
    const account = { name: 'default', namespace: NAMESPACE };
    await this.client
      .resource(serviceAccounts)
      .create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: account });
    const other = { name: 'other', namespace: NAMESPACE };
    const config = { apiVersion: 'v1', kind: 'ConfigMap', metadata: other };
    this.configUid = (await this.client.resource(configMaps).create(config)).metadata.uid ?? '';
    await this.client.resource(customResourceDefinitions).create(ordinalSetDefinition());
    await this.createClass('local', { 'storageclass.kubernetes.io/is-default-class': 'true' });
  }

  /** The guards of fenced pods need this permission. */
  async allowLeases(): Promise<void> {
    const apiGroup = 'rbac.authorization.k8s.io';
    const common = {
      apiVersion: `${apiGroup}/v1`,
      metadata: { name: 'leases', namespace: NAMESPACE },
    };
    const rules = [{ apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['*'] }];
    await this.client.resource(roles).create({ ...common, kind: 'Role', rules });
    await this.client.resource(roleBindings).create({
      ...common,
      kind: 'RoleBinding',
      roleRef: { apiGroup, kind: 'Role', name: 'leases' },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: NAMESPACE }],
    });
  }

  async createClass(name: string, annotations: Record<string, string> = {}): Promise<void> {
    await this.client.resource(storageClasses).create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name, annotations },
      provisioner: 'ordinal.dev/local',
      reclaimPolicy: 'Delete',
      allowVolumeExpansion: true,
      volumeBindingMode: 'WaitForFirstConsumer',
    });
  }

  async createSet(set: StatefulSet): Promise<void> {
    await this.client.resource(setResource(set)).create(set);
  }

  async patchSet(set: StatefulSet, spec: object): Promise<void> {
    const name = { namespace: namespaceOf(set), name: nameOf(set) };
    const patch = { type: 'strategic' as const, body: { spec } };
    if (set.kind === 'StatefulSet') {
      await this.client.resource(statefulSets).patch(name, patch);
      return;
    }
    // Custom resources take no strategic patches: kubectl edit does.
    const api = this.client.resource(ordinalSets);
    const model = { type: 'StatefulSet', model: builtinTypes };
    const stored = (await api.get(name)) as unknown as JsonObject;
    await api.update(applyStrategicMerge(stored, patch.body as Json, model) as unknown as AnySet);
  }

  async patch<T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    object: T,
    body: object,
  ): Promise<void> {
    const name = { namespace: namespaceOf(object), name: nameOf(object) };
    await this.client.resource(resource).patch(name, { type: 'merge', body });
  }

  pause(durationMs: number): Promise<void> {
    return sleep(this.#process.clock, durationMs);
  }
}

/** Tries again after broken connections; what the server answers is final. */
function persistent(inner: Transport, process: SimulatedProcess): Transport {
  return {
    ...inner,
    async request(request) {
      for (let tries = 1; ; tries++) {
        try {
          return await inner.request(request);
        } catch (error) {
          const isAnswer = error instanceof StatusError && isJsonObject(error.status);
          if (isAnswer || tries === TRIES_MAX) throw error;
          await sleep(process.clock, RETRY_MS);
        }
      }
    },
  };
}
