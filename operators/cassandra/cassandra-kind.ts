// The kind `Cassandra`: one datacenter.
import { defineCustomKind, field, pendingConditions } from 'ordinalset';
import type { ObjectOf, ResourceRequirements } from 'ordinalset';

const { array, integer, map, oneOf, string, unchecked } = field;
const word = { pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', maxLength: 20 };
const list = (pattern: string, description: string) =>
  array(string({ pattern }), { default: [], description });

const spec = {
  version: string({ pattern: '^5\\.[0-9]+(\\.[0-9]+)?$', description: 'Of Cassandra 5.' }),
  nodes: integer({ default: 3, minimum: 1, maximum: 999, description: 'Of all racks.' }),
  racks: array(string(word), { default: ['a'], minItems: 1, maxItems: 9, unique: true }),
  zones: map(string(), { default: {}, maxProperties: 9, description: 'The zone of a rack.' }),
  datacenter: string({ ...word, default: 'dc1' }),
  storage: field.quantity({ description: 'Of each node. It can grow.' }),
  storageClassName: string({ optional: true }),
  whenDeleted: oneOf(['Retain', 'Delete'], { default: 'Retain', description: 'Data and Secrets.' }),
  image: string({ optional: true, description: 'Default: cassandra:VERSION.' }),
  resources: unchecked<ResourceRequirements>({ description: 'Half of the memory is the heap.' }),
  config: unchecked<Record<string, unknown>>({ description: 'Settings of cassandra.yaml.' }),
  jvmOptions: list('^-\\S+$', 'Beside those of the image.'),
  template: unchecked<object>({ description: 'A patch of the pods, as kubectl takes it.' }),
  clientTLS: oneOf(['Required', 'Optional'], { default: 'Required' }),
  minReadySeconds: integer({ default: 10, minimum: 0, description: 'Between two restarts.' }),
  repairSchedule: string({ default: '0 2 * * 0', description: 'As cron, in UTC; empty: never.' }),
  snapshots: list('^\\w[-\\w]{0,63}$', 'Taken on all nodes when added, cleared when removed.'),
  replace: list('^[0-9a-f-]{36}$', 'Host IDs of nodes whose volumes are given up for new ones.'),
};
const rules = Object.entries({
  "racks can't be changed": "self.racks.join(',') == oldSelf.racks.join(',')",
  "datacenter can't be changed": 'self.datacenter == oldSelf.datacenter',
  'storage can only grow': '!quantity(self.storage).isLessThan(quantity(oldSelf.storage))',
  'zones names a rack that racks has not': 'self.zones.all(rack, rack in self.racks)',
}).map(([message, rule]) => ({ message, rule }));

export const cassandras = defineCustomKind({
  group: 'databases.ordinal.dev',
  version: 'v1alpha1',
  kind: 'Cassandra',
  plural: 'cassandras',
  spec: field.object(spec, { rules, description: 'A datacenter of Apache Cassandra.' }),
  status: field.object(
    {
      observedGeneration: integer({ optional: true }),
      conditions: field.conditions(),
      nodes: integer({ optional: true }),
      hostIDs: map(string(), { optional: true, description: 'By the names of the pods.' }),
      version: string({ optional: true, description: 'The last one that all nodes had.' }),
      lastRepairTime: string({ optional: true }),
    },
    { default: { observedGeneration: 0, conditions: pendingConditions() } },
  ),
  columns: [
    { name: 'Nodes', type: 'integer', jsonPath: '.status.nodes' },
    { name: 'Version', type: 'string', jsonPath: '.status.version' },
    { name: 'Status', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].message' },
  ],
  scale: { specReplicasPath: '.spec.nodes', statusReplicasPath: '.status.nodes' },
});

export type Cassandra = ObjectOf<typeof cassandras>;
