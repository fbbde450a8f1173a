// The union types of upstream's schemas, in which only one field is set.

/** Maps each field to its discriminator value. */
interface Union {
  readonly discriminator?: string;
  readonly 'fields-to-discriminateBy': Readonly<Record<string, string>>;
}

const profile: Union = {
  discriminator: 'type',
  'fields-to-discriminateBy': { localhostProfile: 'LocalhostProfile' },
};

export const OPENAPI_UNIONS: Readonly<Record<string, Union>> = {
  AppArmorProfile: profile,
  FlowSchemaSubject: {
    discriminator: 'kind',
    'fields-to-discriminateBy': { group: 'Group', serviceAccount: 'ServiceAccount', user: 'User' },
  },
  LimitResponse: { discriminator: 'type', 'fields-to-discriminateBy': { queuing: 'Queuing' } },
  PodSchedulingGroup: { 'fields-to-discriminateBy': { podGroupName: 'PodGroupName' } },
  PriorityLevelConfigurationSpec: {
    discriminator: 'type',
    'fields-to-discriminateBy': { exempt: 'Exempt', limited: 'Limited' },
  },
  SeccompProfile: profile,
};
