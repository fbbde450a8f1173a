// Fills a cluster as its users might, and records what they created. That record, not the rules of
// the backup, decides what a restore has to bring back.
import {
  controllerReference,
  nameOf,
  type KubernetesObject,
} from '../../../src/core/api/meta/object.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { pluralOf, type Address, type Site } from './site.ts';
import type { VirtualTime } from './virtual-time.ts';

export const GROUP = 'things.example.com';
const RBAC = 'rbac.authorization.k8s.io';
const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const BASE64 = 'c2VjcmV0';

export interface DrawnSet {
  readonly set: Address;
  readonly members: readonly string[];
  /** Including the set, and the PVCs that its controller creates. */
  readonly needs: readonly Address[];
  readonly isLeftBehind: boolean;
}

type Fields = Readonly<Record<string, unknown>> & { readonly metadata?: object };

export class RandomCluster {
  readonly objects: Address[] = [];
  readonly sets: DrawnSet[] = [];
  hasDeadApi = false;
  readonly #site: Site;
  readonly #time: VirtualTime;
  readonly #random: Random;
  #namespace = 'default';

  constructor(site: Site, time: VirtualTime, random: Random) {
    this.#site = site;
    this.#time = time;
    this.#random = random;
  }

  async fill(): Promise<void> {
    const labels = { team: 'storage' };
    await this.#create('v1/Namespace', '/shop', { metadata: { labels } });
    if (this.#oneIn(3)) await this.#change('v1/Namespace', '/default', { metadata: { labels } });
    await this.#time.pass(100);
    const extras = [
      () => this.#customKinds(),
      () => this.#systemObjects(),
      () => this.#debuggedPod(),
      () => this.#deployment(),
      () => this.#staticVolume(),
      () => this.#externalService(),
      () => this.#create('v1/PersistentVolumeClaim', 'unused', { spec: CLAIM_SPEC }),
    ];
    for (const name of ['db', 'db-2'].slice(0, this.#oneIn(3) ? 2 : 1)) {
      this.#namespace = this.#pick(['default', 'shop']);
      await this.#set(name);
    }
    for (const extra of extras) {
      this.#namespace = this.#pick(['default', 'shop']);
      if (this.#oneIn(3)) await extra();
    }
    for (let left = this.#random.integer(3); left > 0; left--) await this.#ownedObject(left);
    if (this.#oneIn(6)) await this.#deadApi();
    await this.#time.pass(2000);
  }

  #oneIn = (count: number) => this.#random.integer(count) === 0;
  #pick = <T>(values: readonly T[]) => values[this.#random.integer(values.length)]!;

  /** `key` is `name`, `namespace/name`, or `/name` for a cluster-scoped object. */
  #address(type: string, key: string): Address {
    const slash = type.lastIndexOf('/');
    const [name = '', namespace = this.#namespace] = key.split('/').toReversed();
    const metadata = { name, ...(namespace && { namespace }) };
    return { apiVersion: type.slice(0, slash), kind: type.slice(slash + 1), metadata };
  }

  async #create(type: string, key: string, fields: Fields = {}): Promise<KubernetesObject> {
    const address = this.#address(type, key);
    const metadata = { ...address.metadata, ...fields.metadata };
    this.objects.push(address);
    return await this.#site.create(
      { ...address, ...fields, metadata },
      this.#pick(['helm', 'kubectl']),
    );
  }

  /** Changes an object that the cluster has created. */
  async #change(type: string, key: string, body: object): Promise<void> {
    this.objects.push(this.#address(type, key));
    await this.#site.patch(this.#address(type, key), body);
  }

  async #set(name: string): Promise<void> {
    const first = this.objects.length;
    const type = this.#pick(['apps/v1/StatefulSet', 'apps.ordinal.dev/v1alpha1/OrdinalSet']);
    const isLeftBehind = this.#oneIn(15);
    const start = this.#pick([0, 0, 0, 3]);
    const replicas = this.#pick([1, 2, 2, 3]);
    const members = Array.from({ length: replicas }, (_, index) => `${name}-${start + index}`);
    const templates = this.#pick([[], ['data'], ['data'], replicas < 3 ? ['data', 'log'] : []]);
    const labels = { app: name };
    const pod = { ...(await this.#account(name)), ...this.#placement(labels) };
    const templateOf = async (version: string) => {
      await this.#create('v1/ConfigMap', `${name}-${version}`, { data: { version } });
      const envFrom = [{ configMapRef: { name: `${name}-${version}` } }];
      const containers = [{ name: 'main', image: `app:${version}`, envFrom }];
      return { metadata: { labels }, spec: { ...pod, containers } };
    };
    await this.#selectingObjects(name, members);
    const retention = {
      whenDeleted: this.#pick(['Retain', 'Delete']),
      whenScaled: this.#pick(['Retain', 'Delete']),
    };
    const spec = {
      replicas,
      ordinals: { start },
      serviceName: name,
      selector: { matchLabels: labels },
      podManagementPolicy: this.#pick(['OrderedReady', 'Parallel']),
      persistentVolumeClaimRetentionPolicy: retention,
      template: await templateOf('old'),
      volumeClaimTemplates: templates.map((template) => ({
        metadata: { name: template },
        spec: CLAIM_SPEC,
      })),
    };
    const set = await this.#create(type, name, { spec });
    const claims = members.flatMap((member) =>
      templates.map((template) => `${template}-${member}`),
    );
    this.objects.push(...claims.map((claim) => this.#address('v1/PersistentVolumeClaim', claim)));
    await this.#untilReady(set, replicas);
    const held = this.#heldRollout(set.kind, replicas);
    if (held)
      await this.#site.patch(set, { spec: { ...held.spec, template: await templateOf('new') } });
    if (held) await this.#time.pass(5000);
    if (isLeftBehind) {
      const annotations = { 'ordinal.dev/stands-for': 'another-uid 1' };
      const kept = { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } };
      await this.#site.patch(set, { metadata: { annotations }, spec: kept });
    }
    // Once no member is meant to run the old template, a set no longer needs its ConfigMap.
    const isSpare = (address: Address) =>
      !!held && !held.needsOld && nameOf(address) === `${name}-old`;
    const needs = this.objects.slice(first).filter((address) => !isSpare(address));
    this.sets.push({ set: this.#address(type, name), members, needs, isLeftBehind });
  }

  async #untilReady(set: Address, replicas: number): Promise<void> {
    await this.#time.until(async () => {
      const live = (await this.#site.get(set)) as { status?: { availableReplicas?: number } };
      return live.status?.availableReplicas === replicas;
    });
  }

  #heldRollout(kind: string, replicas: number) {
    const partition = this.#random.integer(replicas + 1);
    const partitioned = { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } } };
    const onDelete = { updateStrategy: { type: 'OnDelete', rollingUpdate: null } };
    return this.#pick([
      undefined,
      undefined,
      { spec: partitioned, needsOld: partition > 0 },
      { spec: partitioned, needsOld: partition > 0 },
      { spec: onDelete, needsOld: false },
      kind === 'OrdinalSet' ? { spec: { paused: true }, needsOld: true } : undefined,
    ]);
  }

  #placement(matchLabels: object): object {
    const term = { labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' };
    const affinity = {
      podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] },
    };
    const [small, large] = ['small', 'large'].map((pool) => ({ nodeSelector: { pool } }));
    return this.#pick([{}, { affinity }, small!, { ...large, affinity }]);
  }

  /** Returns the fields of the pod that use it. */
  async #account(set: string): Promise<object> {
    if (this.#oneIn(3)) return {};
    const name = set === 'db' && this.#oneIn(2) ? 'default' : set;
    const imagePullSecrets = [{ name: `${set}-login` }];
    await this.#create('v1/Secret', `${set}-login`, { data: { password: BASE64 } });
    if (name === 'default') await this.#change('v1/ServiceAccount', name, { imagePullSecrets });
    else {
      await this.#create('v1/ServiceAccount', name, { imagePullSecrets });
      const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
      await this.#create(`${RBAC}/v1/Role`, name, { rules });
      const subjects = [{ kind: 'ServiceAccount', name, namespace: this.#namespace }];
      const roleRef = { apiGroup: RBAC, kind: 'Role', name };
      await this.#create(`${RBAC}/v1/RoleBinding`, name, { roleRef, subjects });
    }
    if (this.#oneIn(2)) return { serviceAccountName: name };
    const metadata = { annotations: { 'kubernetes.io/service-account.name': name } };
    const secretName = `${set}-token`;
    await this.#create('v1/Secret', secretName, {
      metadata,
      type: 'kubernetes.io/service-account-token',
    });
    return { serviceAccountName: name, volumes: [{ name: 'token', secret: { secretName } }] };
  }

  async #selectingObjects(name: string, members: readonly string[]): Promise<void> {
    const ports = [{ port: 5432 }];
    const labels = { app: name };
    const ofMember = { 'statefulset.kubernetes.io/pod-name': this.#pick(members) };
    await this.#create('v1/Service', name, {
      spec: { clusterIP: 'None', selector: labels, ports },
    });
    if (this.#oneIn(2)) {
      const selector = this.#pick([
        ofMember,
        { ...labels, ...ofMember },
        { ...labels, role: 'primary' },
      ]);
      const spec = { type: this.#pick(['ClusterIP', 'NodePort']), selector, ports };
      await this.#create('v1/Service', `${name}-outside`, { spec });
    }
    if (this.#oneIn(2)) {
      const podSelector = this.#pick([{}, { matchLabels: labels }, { matchLabels: ofMember }]);
      await this.#create('networking.k8s.io/v1/NetworkPolicy', name, { spec: { podSelector } });
    }
    if (this.#oneIn(3)) {
      const spec = { maxUnavailable: 1, selector: { matchLabels: labels } };
      await this.#create('policy/v1/PodDisruptionBudget', `${name}-own`, { spec });
    }
  }

  /** One group whose kinds have different versions. A Widget needs the Deployment `converter`. */
  async #customKinds(): Promise<void> {
    const schema = {
      openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    };
    for (const kind of ['Rule', 'Pager', 'Widget']) {
      const names = this.#pick([['v1'], ['v1alpha1'], ['v1beta1', 'v2'], ['v2alpha1']]);
      const versions = names.map((name, at) => ({ name, served: true, storage: at === 0, schema }));
      const scope = this.#pick(['Namespaced', 'Cluster']);
      const spec = { group: GROUP, scope, names: { kind, plural: pluralOf(kind) }, versions };
      const type = 'apiextensions.k8s.io/v1/CustomResourceDefinition';
      await this.#create(type, `/${pluralOf(kind)}.${GROUP}`, { spec });
      await this.#time.pass(100);
      const key = `${scope === 'Cluster' ? '/' : ''}my-${kind.toLowerCase()}`;
      await this.#create(`${GROUP}/${this.#pick(names)}/${kind}`, key, { spec: { size: 1 } });
    }
    await this.#create('apps/v1/Deployment', 'converter', {
      spec: deploymentSpec('converter', []),
    });
  }

  async #systemObjects(): Promise<void> {
    await this.#create('v1/ConfigMap', 'kube-system/addon', { data: { colour: 'blue' } });
    const rules = [{ apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] }];
    await this.#create(`${RBAC}/v1/ClusterRole`, '/system:addon', { rules });
    await this.#create('scheduling.k8s.io/v1/PriorityClass', '/important', { value: 100 });
  }

  /** A plain pod with a generic ephemeral volume, after `kubectl debug`. */
  async #debuggedPod(): Promise<void> {
    const volumes = [{ name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: CLAIM_SPEC } } }];
    const spec = { containers: [{ name: 'main', image: 'aid' }], volumes };
    const pod = await this.#create('v1/Pod', 'aid', { spec });
    const ephemeralContainers = [{ name: 'debugger', image: 'busybox' }];
    await this.#site.patch(pod, { spec: { ephemeralContainers } }, '/ephemeralcontainers');
  }

  async #deployment(): Promise<void> {
    await this.#create('v1/PersistentVolumeClaim', 'uploads', { spec: CLAIM_SPEC });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'uploads' } }];
    await this.#create('apps/v1/Deployment', 'site', { spec: deploymentSpec('site', volumes) });
  }

  async #staticVolume(): Promise<void> {
    const storageClassName = this.#pick(['', 'manual']);
    const { accessModes } = CLAIM_SPEC;
    const volume = { storageClassName, accessModes, capacity: { storage: '1Gi' } };
    await this.#create('v1/PersistentVolume', '/by-hand', {
      spec: { ...volume, hostPath: { path: '/data' } },
    });
    if (this.#oneIn(4)) return;
    await this.#create('v1/PersistentVolumeClaim', 'archive', {
      spec: { ...CLAIM_SPEC, storageClassName },
    });
  }

  async #externalService(): Promise<void> {
    await this.#create('v1/Service', 'external', { spec: { ports: [{ port: 80 }] } });
    const labels = {
      'kubernetes.io/service-name': 'external',
      'endpointslice.kubernetes.io/managed-by': 'staff',
    };
    const slice = {
      metadata: { labels },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.1'] }],
    };
    await this.#create('discovery.k8s.io/v1/EndpointSlice', 'external-1', slice);
  }

  /** A Secret that belongs to any other object. Its owner may be restored before or after it. */
  async #ownedObject(number: number): Promise<void> {
    const owner = (await this.#site.get(this.#pick(this.objects)))!;
    const ownerReferences = [{ ...controllerReference(owner), controller: this.#oneIn(2) }];
    const key = `${owner.metadata.namespace ?? 'shop'}/owned-${number}`;
    await this.#create('v1/Secret', key, { metadata: { ownerReferences }, data: { key: BASE64 } });
  }

  async #deadApi(): Promise<void> {
    const group = 'away.example.com';
    const service = { namespace: 'default', name: 'absent' };
    const priorities = { groupPriorityMinimum: 100, versionPriority: 100 };
    const spec = { group, version: 'v1', service, insecureSkipTLSVerify: true, ...priorities };
    await this.#create('apiregistration.k8s.io/v1/APIService', `/v1.${group}`, { spec });
    this.hasDeadApi = true;
  }
}

function deploymentSpec(name: string, volumes: readonly object[]) {
  const labels = { app: name };
  const spec = { containers: [{ name: 'main', image: name }], volumes };
  return { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
}
