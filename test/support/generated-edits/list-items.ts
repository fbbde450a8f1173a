// A valid item for each list in a pod template. Different numbers give different items.
import type { Json, JsonObject } from '../../../src/core/api/meta/object.ts';

export interface ListOfTemplate {
  readonly item: (n: number) => Json;
  /** The API server refuses the list if it is empty. */
  readonly isRequired?: true;
  /** Returns another item with the same merge key, where the API server allows one. */
  readonly twin?: (item: JsonObject, n: number) => JsonObject;
  readonly lengthMax?: number;
}

const oneOf = <T>(n: number, ...choices: T[]) => choices[n % choices.length]!;
const words = (prefix: string) => ({ item: (n: number) => `${prefix}${n}` });
const named = (prefix: string) => ({ item: (n: number) => ({ name: `${prefix}${n}` }) });
const required = (list: ListOfTemplate): ListOfTemplate => ({ ...list, isRequired: true });
const requirement = { item: (n: number) => ({ key: `k${n}`, operator: 'In' }) };
const keyToPath = { item: (n: number) => ({ key: `k${n}`, path: `p${n}` }) };
const fieldRef = () => ({ fieldRef: { fieldPath: 'metadata.name' } });
const fieldFile = { item: (n: number) => ({ path: `p${n}`, ...fieldRef() }) };
const podTerm = { item: (n: number) => ({ topologyKey: `zone${n}`, labelSelector: {} }) };
const weightedPodTerm = { item: (n: number) => ({ weight: 1, podAffinityTerm: podTerm.item(n) }) };

const container = (n: number) => ({
  name: `c${n}`,
  image: `image:${n}`,
  resources: { limits: { cpu: '0.5' } },
  securityContext: { capabilities: {} },
});

const volumeSource = (n: number) =>
  oneOf<JsonObject>(
    n,
    {},
    { emptyDir: { medium: 'Memory' } },
    { configMap: { name: `m${n}` } },
    { secret: { secretName: `s${n}` } },
    { downwardAPI: {} },
    { projected: {} },
    { cephfs: {} },
    { rbd: { image: 'disk' } },
    { iscsi: { targetPortal: 'san.invalid', iqn: 'iqn.2001-04.com.example:disk', lun: 0 } },
    {
      ephemeral: { volumeClaimTemplate: { spec: { resources: { requests: { storage: '1Gi' } } } } },
    },
    { hostPath: { path: `/host${n}` } },
  );

const AFFINITY = 'DuringSchedulingIgnoredDuringExecution';

/** By `TYPE.FIELD`. */
export const LISTS: Readonly<Record<string, ListOfTemplate>> = {
  'ObjectMeta.finalizers': words('example.com/f'),
  'ObjectMeta.ownerReferences': {
    item: (n) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: `m${n}`, uid: `u${n}` }),
  },
  'PodSpec.containers': required({
    item: (n) => ({
      ...container(n),
      readinessProbe: oneOf<JsonObject>(n, { exec: {} }, { httpGet: { port: 80 } }),
    }),
  }),
  'PodSpec.initContainers': { item: container },
  'PodSpec.volumes': { item: (n) => ({ name: `v${n}`, ...volumeSource(n) }) },
  'PodSpec.hostAliases': {
    item: (n) => ({ ip: `2001:db8::${n}` }),
    twin: ({ ip = '' }, n) => ({ ip, hostnames: [`host${n}`] }),
  },
  'PodSpec.imagePullSecrets': { ...named('registry'), twin: (item) => ({ ...item }) },
  'PodSpec.readinessGates': { item: (n) => ({ conditionType: `example.com/g${n}` }) },
  'PodSpec.resourceClaims': { item: (n) => ({ name: `r${n}`, resourceClaimName: `r${n}` }) },
  'PodSpec.schedulingGates': named('example.com/g'),
  'PodSpec.tolerations': { item: (n) => ({ key: `k${n}`, operator: 'Exists' }) },
  'PodSpec.topologySpreadConstraints': {
    item: (n) => ({ ...podTerm.item(n), maxSkew: n, whenUnsatisfiable: 'DoNotSchedule' }),
    twin: (item) => ({
      ...structuredClone(item),
      whenUnsatisfiable:
        item['whenUnsatisfiable'] === 'DoNotSchedule' ? 'ScheduleAnyway' : 'DoNotSchedule',
    }),
  },
  'Container.args': words('--a'),
  'Container.command': words('run'),
  'Container.env': {
    item: (n) => ({
      name: `E${n}`,
      ...oneOf<JsonObject>(n, { value: `${n}` }, { value: '' }, { valueFrom: fieldRef() }),
    }),
    twin: ({ name = '' }, n) => ({ name, value: `${n}` }),
  },
  'Container.envFrom': { item: (n) => ({ configMapRef: { name: `m${n}` } }) },
  'Container.ports': {
    item: (n) => ({ name: `p${n}`, containerPort: 1000 + n }),
    twin: ({ containerPort = 0, protocol }, n) => ({
      name: `p${n}`,
      containerPort,
      protocol: protocol === 'UDP' ? 'TCP' : 'UDP',
    }),
  },
  'Container.resizePolicy': {
    item: (n) => ({ resourceName: oneOf(n, 'cpu', 'memory'), restartPolicy: 'NotRequired' }),
  },
  'Container.volumeDevices': { item: (n) => ({ name: `block${n}`, devicePath: `/dev/d${n}` }) },
  'Container.volumeMounts': { item: (n) => ({ name: `files${n}`, mountPath: `/m${n}` }) },
  'ResourceRequirements.claims': named('device'),
  'ExecAction.command': required(words('check')),
  'HTTPGetAction.httpHeaders': { item: (n) => ({ name: `X-${n}`, value: 'x' }) },
  'Capabilities.add': words('ADDED_'),
  'Capabilities.drop': words('DROPPED_'),
  'HostAlias.hostnames': words('host'),
  'PodDNSConfig.nameservers': { ...words('2001:db8::'), lengthMax: 3 },
  'PodDNSConfig.options': named('option'),
  'PodDNSConfig.searches': words('domain'),
  'PodSecurityContext.supplementalGroups': { item: (n) => n },
  'PodSecurityContext.sysctls': { item: (n) => ({ name: `net.s${n}`, value: '1' }) },
  [`NodeAffinity.preferred${AFFINITY}`]: {
    item: (n) => ({ weight: 1 + (n % 99), preference: {} }),
  },
  [`PodAffinity.preferred${AFFINITY}`]: weightedPodTerm,
  [`PodAffinity.required${AFFINITY}`]: podTerm,
  [`PodAntiAffinity.preferred${AFFINITY}`]: weightedPodTerm,
  [`PodAntiAffinity.required${AFFINITY}`]: podTerm,
  'NodeSelector.nodeSelectorTerms': required({ item: () => ({}) }),
  'NodeSelectorTerm.matchExpressions': requirement,
  'NodeSelectorTerm.matchFields': { item: () => ({ key: 'metadata.name', operator: 'In' }) },
  'NodeSelectorRequirement.values': required({ ...words('node'), lengthMax: 1 }),
  'LabelSelector.matchExpressions': requirement,
  'LabelSelectorRequirement.values': required(words('value')),
  'PodAffinityTerm.matchLabelKeys': words('same'),
  'PodAffinityTerm.mismatchLabelKeys': words('other'),
  'PodAffinityTerm.namespaces': words('namespace'),
  'TopologySpreadConstraint.matchLabelKeys': words('same'),
  'ConfigMapVolumeSource.items': keyToPath,
  'SecretVolumeSource.items': keyToPath,
  'DownwardAPIVolumeSource.items': fieldFile,
  'ProjectedVolumeSource.sources': {
    item: (n) =>
      oneOf<Json>(
        n,
        { configMap: { name: `m${n}` } },
        { secret: { name: `s${n}` } },
        { downwardAPI: {} },
      ),
  },
  'ConfigMapProjection.items': keyToPath,
  'SecretProjection.items': keyToPath,
  'DownwardAPIProjection.items': fieldFile,
  'CephFSVolumeSource.monitors': required(words('monitor')),
  'RBDVolumeSource.monitors': required(words('monitor')),
  'ISCSIVolumeSource.portals': words('portal'),
  'PersistentVolumeClaimSpec.accessModes': required({
    item: (n) => oneOf(n, 'ReadWriteOnce', 'ReadOnlyMany', 'ReadWriteMany'),
  }),
};

/** The lists that get no items, with the reasons. */
export const UNEDITED_LISTS: Readonly<Record<string, string>> = {
  'PodSpec.ephemeralContainers': 'a template must not have any',
  'ObjectMeta.managedFields': 'only the API server writes them',
  'Container.restartPolicyRules': 'their feature gate is off',
};

/** It has every object that holds a list. */
export const emptyTemplate = (app: string): JsonObject => ({
  metadata: { labels: { app } },
  spec: {
    dnsConfig: {},
    securityContext: {},
    affinity: {
      nodeAffinity: { [`required${AFFINITY}`]: {} },
      podAffinity: {},
      podAntiAffinity: {},
    },
  },
});
