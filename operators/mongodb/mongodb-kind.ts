// The kind `MongoDB`: a replica set.
import { defineCustomKind, field, pendingConditions, snapshotsField } from 'ordinalset';
import type { ObjectOf, PodTemplateSpec } from 'ordinalset';

const word = { pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', maxLength: 40 };
const few = { default: 0, minimum: 0, maximum: 9 };
const fixed = [{ rule: 'self == oldSelf', message: "can't be changed" }];

const user = field.object({
  name: field.string({ ...word, description: 'Its password is in the Secret NAME-user-USER.' }),
  database: field.string({ default: 'admin', pattern: '^[-_A-Za-z0-9]{1,63}$' }),
  roles: field.array(field.string(), { description: 'Such as readWrite or read@other.' }),
});

const spec = field.object(
  {
    version: field.string({ default: '8.0', pattern: '^[0-9][-._A-Za-z0-9]*$' }),
    image: field.string({ optional: true, description: 'Instead of mongo:VERSION.' }),
    members: field.integer({ default: 3, minimum: 1, maximum: 30, description: 'That may lead.' }),
    hidden: field.integer({ ...few, description: 'Members more that clients are not told of.' }),
    delayed: field.integer({ ...few, description: 'Hidden members more that stay behind.' }),
    delaySeconds: field.integer({ default: 3600, minimum: 1, maximum: 366 * 86_400 }),
    arbiters: field.integer({ ...few, maximum: 1, description: 'A vote more, without data.' }),
    storage: field.quantity({
      default: '10Gi',
      rules: [{ rule: '!quantity(self).isLessThan(quantity(oldSelf))', message: 'can only grow' }],
    }),
    storageLimit: field.quantity({ optional: true, description: 'Full volumes grow up to it.' }),
    storageClassName: field.string({ optional: true, maxLength: 253, rules: fixed }),
    clusterDomain: field.string({ default: 'cluster.local', maxLength: 253, rules: fixed }),
    args: field.array(field.string(), { default: [], description: 'More options of mongod.' }),
    template: field.unchecked<PodTemplateSpec>({ description: 'A patch of the pods.' }),
    users: field.array(user, { default: [{ name: 'admin', roles: ['root'] }], unique: ['name'] }),
    backup: snapshotsField,
    restoreFrom: field.string({ optional: true, description: 'A VolumeSnapshot to begin with.' }),
  },
  {
    default: {},
    rules: [
      {
        rule: 'self.arbiters == 0 || (self.members + self.hidden) in [2, 4, 6]',
        message: 'an arbiter makes the votes odd: it is for 2, 4 or 6 members, the hidden included',
      },
    ],
  },
);

const nothingYet = { uri: '', wasInitiated: false, readyMembers: 0, members: [] };

export const mongodbs = defineCustomKind({
  group: 'databases.ordinal.dev',
  version: 'v1alpha1',
  kind: 'MongoDB',
  plural: 'mongodbs',
  description: 'A replica set of MongoDB.',
  spec,
  rules: [
    {
      rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$')",
      message: 'its name is that of hosts: up to 45 small letters, digits and dashes',
    },
  ],
  status: field.object(
    {
      observedGeneration: field.integer({ optional: true }),
      conditions: field.conditions(),
      uri: field.string({ description: 'For drivers, without a user.' }),
      primary: field.string({ optional: true }),
      wasInitiated: field.boolean(),
      readyMembers: field.integer(),
      members: field.array(
        field.object({ name: field.string(), state: field.string(), votes: field.integer() }),
      ),
    },
    { default: { observedGeneration: 0, conditions: pendingConditions(), ...nothingYet } },
  ),
  scale: { specReplicasPath: '.spec.members', statusReplicasPath: '.status.readyMembers' },
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Primary', type: 'string', jsonPath: '.status.primary' },
    { name: 'State', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].message' },
  ],
});

export type MongoDB = ObjectOf<typeof mongodbs>;
