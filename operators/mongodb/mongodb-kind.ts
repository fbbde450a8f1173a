// The custom resource `MongoDB`, which describes one replica set.
import {
  defineCustomKind,
  field,
  pendingConditions,
  snapshotsField,
  stopFields,
  tlsField,
  type ObjectOf,
  type PodTemplateSpec,
} from 'ordinalset';

const IMMUTABLE = [{ rule: 'self == oldSelf', message: "can't be changed" }];
const SECONDS_PER_YEAR = 366 * 86_400;

const user = field.object({
  name: field.string({
    pattern: '^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$',
    maxLength: 40,
    description:
      'The user name. The password is in the Secret NAME-user-USER, in lowercase and with dashes ' +
      'for underscores and dots.',
  }),
  database: field.string({
    default: 'admin',
    pattern: '^[-_A-Za-z0-9]{1,63}$',
    description: 'The authentication database of the user.',
  }),
  roles: field.array(field.string(), {
    description: "Roles in the user's database, such as readWrite, or in another, as read@other.",
  }),
});

const memberFields = {
  members: field.integer({
    default: 3,
    minimum: 1,
    maximum: 30,
    description: 'The number of members that can become primary. Their ordinals start at 0.',
  }),
  hidden: field.integer({
    default: 0,
    minimum: 0,
    maximum: 9,
    description:
      'The number of additional hidden members, which can vote, never become primary and are ' +
      'invisible to clients. Their ordinals start at 100.',
  }),
  delayed: field.integer({
    default: 0,
    minimum: 0,
    maximum: 9,
    description:
      'The number of additional delayed members, which are hidden and do not vote. Their ' +
      'ordinals start at 200.',
  }),
  delaySeconds: field.integer({
    default: 3600,
    minimum: 1,
    maximum: SECONDS_PER_YEAR,
    description: 'How far delayed members stay behind the primary.',
  }),
  arbiters: field.integer({
    default: 0,
    minimum: 0,
    maximum: 1,
    description:
      'Set to 1 to add an arbiter, which votes but has no data. It requires 2, 4 or 6 members, ' +
      'including hidden ones. Its ordinal is 300.',
  }),
};

const storageFields = {
  storage: field.quantity({
    default: '10Gi',
    rules: [{ rule: '!quantity(self).isLessThan(quantity(oldSelf))', message: 'can only grow' }],
    description: "The size of each member's volume. It can be increased but not decreased.",
  }),
  storageLimit: field.quantity({
    optional: true,
    description: 'If set, volumes that are 80% full are expanded automatically up to this size.',
  }),
  storageClassName: field.string({
    optional: true,
    maxLength: 253,
    rules: IMMUTABLE,
    description: "The StorageClass of the volumes. Defaults to the cluster's. Immutable once set.",
  }),
  backup: snapshotsField,
  restoreFrom: field.string({
    optional: true,
    description:
      'The name of a VolumeSnapshot from which a new replica set gets its data. PVCs of an ' +
      'earlier MongoDB of the same name must be deleted first.',
  }),
};

const podFields = {
  version: field.string({
    default: '8.0',
    pattern: '^[0-9][-._A-Za-z0-9]*$',
    description: 'The MongoDB version, which is the tag of the official image.',
  }),
  featureCompatibilityVersion: field.string({
    optional: true,
    pattern: '^[0-9]{1,2}\\.[0-9]$',
    description:
      'It is set once all members run the version. Without it, the data keep the one that they have.',
  }),
  image: field.string({
    optional: true,
    description:
      'An image to use instead of docker.io/library/mongo:VERSION. It needs sh and mongod 5.0 ' +
      'or later.',
  }),
  args: field.array(field.string(), {
    default: [],
    description: 'Additional command-line options for mongod.',
  }),
  template: field.unchecked<PodTemplateSpec>({
    description:
      'A strategic merge patch for the pod template, for example to set resources or a node ' +
      'selector. The container is named mongod.',
  }),
  clusterDomain: field.string({
    default: 'cluster.local',
    maxLength: 253,
    rules: IMMUTABLE,
    description: "The cluster's DNS domain, which is part of the members' host names. Immutable.",
  }),
};

const spec = field.object(
  {
    ...podFields,
    ...memberFields,
    ...storageFields,
    stopped: stopFields.stopped,
    tls: tlsField,
    clientTLS: field.oneOf(['Required', 'Optional'], {
      default: 'Required',
      description:
        'Whether clients must use TLS if tls is set. Members then always use it among themselves.',
    }),
    users: field.array(user, {
      default: [{ name: 'admin', roles: ['root'] }],
      unique: ['name'],
      description: 'The users that the operator manages. A user that is removed here is dropped.',
    }),
  },
  {
    default: {},
    description: 'The desired state of the replica set.',
    rules: [
      {
        rule: 'self.arbiters == 0 || (self.members + self.hidden) in [2, 4, 6]',
        message: 'an arbiter requires 2, 4 or 6 members, including hidden ones',
      },
    ],
  },
);

const memberStatus = field.object({
  name: field.string({ description: "The name of the member's pod." }),
  state: field.string({
    description: 'The replica set state, such as PRIMARY. DOWN if the member does not respond.',
  }),
  votes: field.integer({ description: '1 if the member votes in elections, otherwise 0.' }),
  divergence: field.object(
    {
      lastWrite: field.string({
        description: "The term and the timestamp of the member's last write.",
      }),
      since: field.string({ description: 'When the operator first saw that write.' }),
    },
    {
      optional: true,
      description: "Set while the member's last write is not in the primary's oplog.",
    },
  ),
});

const userStatus = field.object({
  name: field.string({ description: 'The user name.' }),
  secretName: field.string({ description: 'The Secret with the password.' }),
  uri: field.string({ description: "The connection string with the user's authSource." }),
});

const status = field.object(
  {
    observedGeneration: field.integer({
      optional: true,
      description: 'The metadata.generation that this status refers to.',
    }),
    conditions: field.conditions(),
    uri: field.string({
      description: 'The connection string for users of the database admin, without credentials.',
    }),
    users: field.array(userStatus, { optional: true, description: 'How each user connects.' }),
    primary: field.string({ optional: true, description: 'The pod of the primary, if any.' }),
    wasInitiated: field.boolean({ description: 'True once the replica set has had a primary.' }),
    replicaSetId: field.string({
      optional: true,
      description: 'The ID of the replica set. A member whose data have another ID is stopped.',
    }),
    observedRestore: field.string({
      optional: true,
      description: 'Identifies the last restore in place that the operator has noticed.',
    }),
    highestTerm: field.integer({
      optional: true,
      description:
        'The highest election term so far. After a restore, the term is raised above it.',
    }),
    podTemplateVariant: field.string({
      optional: true,
      description: "Which of the operator's pod templates is in use. v1 lacks the newer defaults.",
    }),
    featureCompatibilityVersion: field.string({
      optional: true,
      description:
        'As the primary has last reported it. During a change it names both, as in 7.0/8.0.',
    }),
    tlsMode: field.string({
      optional: true,
      description:
        'The mode that the members have or are updated to: disabled, allowTLS, preferTLS or requireTLS.',
    }),
    keyfileRevision: field.integer({
      optional: true,
      description:
        'Counts the changes of the keys that the members accept. A new keyfile takes two.',
    }),
    runningSpec: stopFields.runningSpec,
    readyMembers: field.integer({
      description: 'The number of members in the state PRIMARY, SECONDARY or ARBITER.',
    }),
    members: field.array(memberStatus, { description: 'The members that have a pod.' }),
  },
  {
    description: 'The observed state of the replica set.',
    default: {
      observedGeneration: 0,
      conditions: pendingConditions(),
      uri: '',
      wasInitiated: false,
      readyMembers: 0,
      members: [],
    },
  },
);

export const mongodbs = defineCustomKind({
  group: 'databases.ordinal.dev',
  version: 'v1alpha1',
  kind: 'MongoDB',
  plural: 'mongodbs',
  description: 'A MongoDB replica set.',
  spec,
  status,
  rules: [
    {
      rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$')",
      message: 'the name is used in host names: use up to 45 lowercase letters, digits and dashes',
    },
  ],
  scale: { specReplicasPath: '.spec.members', statusReplicasPath: '.status.readyMembers' },
  columns: [
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Primary', type: 'string', jsonPath: '.status.primary' },
    { name: 'State', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].message' },
  ],
});

export type MongoDB = ObjectOf<typeof mongodbs>;
