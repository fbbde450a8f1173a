// The custom resource `Cassandra`, which describes one datacenter.
import {
  defineCustomKind,
  field,
  pendingConditions,
  stopFields,
  tlsField,
  type ObjectOf,
  type ResourceRequirements,
} from 'ordinalset';

/** Racks are part of pod names. */
const SHORT_NAME = { pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', maxLength: 20 };

const topologyFields = {
  nodes: field.integer({
    default: 3,
    minimum: 1,
    maximum: 999,
    description: 'The total number of nodes. They are distributed evenly over the racks.',
  }),
  racks: field.array(field.string(SHORT_NAME), {
    default: ['a'],
    minItems: 1,
    maxItems: 9,
    unique: true,
    description: 'The names of the racks. Each rack is an OrdinalSet. Immutable.',
  }),
  zones: field.map(field.string(), {
    default: {},
    maxProperties: 9,
    description: 'Maps a rack to the topology.kubernetes.io/zone in which its pods must run.',
  }),
  datacenter: field.string({
    ...SHORT_NAME,
    default: 'dc1',
    description: 'The name of the datacenter, as keyspaces and drivers use it. Immutable.',
  }),
};

const storageFields = {
  storage: field.quantity({
    description: "The size of each node's volume. It can be increased but not decreased.",
  }),
  storageClassName: field.string({
    optional: true,
    description: "The StorageClass of the volumes. Defaults to the cluster's.",
  }),
  whenDeleted: field.oneOf(['Retain', 'Delete'], {
    default: 'Retain',
    description:
      'Whether the PVCs, the generated Secrets and the ConfigMap are kept or deleted when this ' +
      'object is deleted.',
  }),
};

const podFields = {
  version: field.string({
    pattern: '^5\\.[0-9]+(\\.[0-9]+)?$',
    description: 'The Cassandra version, which is the tag of the official image. It must be 5.x.',
  }),
  image: field.string({
    optional: true,
    description: 'An image to use instead of docker.io/library/cassandra:VERSION.',
  }),
  resources: field.unchecked<ResourceRequirements>({
    description:
      "The resources of each node's container. Half of the memory is used as heap. Defaults " +
      'to a memory limit of 2Gi.',
  }),
  config: field.unchecked<Record<string, unknown>>({
    description: 'Settings for cassandra.yaml. Those that the operator depends on are refused.',
  }),
  jvmOptions: field.array(field.string({ pattern: '^-\\S+$' }), {
    default: [],
    description: 'JVM options that are added to those of the image.',
  }),
  template: field.unchecked<object>({
    description: 'A strategic merge patch for the pod template. The container is named cassandra.',
  }),
  tls: tlsField,
  clusterDomain: field.string({
    default: 'cluster.local',
    pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$',
    maxLength: 253,
    description: "The cluster's DNS domain, which is part of the names in the certificate.",
  }),
  clientTLS: field.oneOf(['Required', 'Optional'], {
    default: 'Required',
    description: 'Whether clients must use TLS. Nodes always use it among themselves.',
  }),
  minReadySeconds: field.integer({
    default: 10,
    minimum: 0,
    description: 'How long a node must be ready before a rolling update restarts the next one.',
  }),
};

const maintenanceFields = {
  repairSchedule: field.string({
    default: '0 2 * * 0',
    description: 'When to run a full repair, in cron syntax and UTC. An empty string disables it.',
  }),
  snapshots: field.array(field.string({ pattern: '^\\w[-\\w]{0,63}$' }), {
    default: [],
    description:
      'Tags for nodetool snapshot. A snapshot is taken on all nodes when its tag is added, and ' +
      'cleared when the tag is removed.',
  }),
  replace: field.array(field.string({ pattern: '^[0-9a-f-]{36}$' }), {
    default: [],
    description:
      'Host IDs of nodes to replace. The PVC of each is deleted, and a new node streams its data ' +
      'from the other replicas.',
  }),
};

const spec = field.object(
  {
    ...podFields,
    ...topologyFields,
    ...storageFields,
    ...maintenanceFields,
    stopped: stopFields.stopped,
  },
  {
    description: 'The desired state of the datacenter.',
    rules: [
      {
        rule: "self.racks.join(',') == oldSelf.racks.join(',')",
        message: "racks can't be changed",
      },
      { rule: 'self.datacenter == oldSelf.datacenter', message: "datacenter can't be changed" },
      {
        rule: '!quantity(self.storage).isLessThan(quantity(oldSelf.storage))',
        message: 'storage can only grow',
      },
      {
        rule: 'self.zones.all(rack, rack in self.racks)',
        message: 'zones names a rack that is not in racks',
      },
    ],
  },
);

const status = field.object(
  {
    observedGeneration: field.integer({
      optional: true,
      description: 'The metadata.generation that this status refers to.',
    }),
    conditions: field.conditions(),
    nodes: field.integer({
      optional: true,
      description: 'The number of nodes, including one that is joining or leaving.',
    }),
    hostIDs: field.map(field.string(), {
      optional: true,
      description: 'The host ID of each node that has joined the ring, by the name of its pod.',
    }),
    version: field.string({
      optional: true,
      description: 'The most recent version that all nodes have run.',
    }),
    lastRepairTime: field.string({
      optional: true,
      description: 'When the last scheduled repair of all nodes finished.',
    }),
    runningSpec: stopFields.runningSpec,
    podTemplateVariant: field.string({
      optional: true,
      description: "Which of the operator's pod templates is in use. v1 lacks the newer defaults.",
    }),
  },
  {
    description: 'The observed state of the datacenter.',
    default: { observedGeneration: 0, conditions: pendingConditions() },
  },
);

export const cassandras = defineCustomKind({
  group: 'databases.ordinal.dev',
  version: 'v1alpha1',
  kind: 'Cassandra',
  plural: 'cassandras',
  description: 'An Apache Cassandra cluster with one datacenter.',
  spec,
  status,
  columns: [
    { name: 'Nodes', type: 'integer', jsonPath: '.status.nodes' },
    { name: 'Version', type: 'string', jsonPath: '.status.version' },
    { name: 'Status', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].message' },
  ],
  scale: { specReplicasPath: '.spec.nodes', statusReplicasPath: '.status.nodes' },
});

export type Cassandra = ObjectOf<typeof cassandras>;
