// What of the built-in admission can be chosen, by the names of upstream's plugins.

/** Off unless they are enabled. */
export const OPTIONAL_PLUGINS = ['AlwaysPullImages'] as const;

/** On unless they are disabled. */
export const USUAL_PLUGINS = [
  'DefaultIngressClass',
  'DefaultStorageClass',
  'DefaultTolerationSeconds',
  'LimitRanger',
  'PodSecurity',
  'ResourceQuota',
] as const;

/** Other parts count on them. */
export const FIXED_PLUGINS: readonly string[] = [
  'CertificateApproval',
  'CertificateSigning',
  'CertificateSubjectRestriction',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionWebhook',
  'NamespaceLifecycle',
  'NodeRestriction',
  'PersistentVolumeClaimResize',
  'Priority',
  'RuntimeClass',
  'ServiceAccount',
  'StorageObjectInUseProtection',
  'TaintNodesByCondition',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionWebhook',
];

export type Plugin = (typeof OPTIONAL_PLUGINS)[number] | (typeof USUAL_PLUGINS)[number];

export interface AdmissionSettings {
  /** Those that are not as usual: true is on. */
  readonly plugins?: Readonly<Partial<Record<Plugin, boolean>>>;
  readonly podSecurity?: {
    /** Labels that count where a namespace lacks them. */
    readonly defaults: Readonly<Record<string, string>>;
    readonly exemptNamespaces: readonly string[];
  };
}

export const isEnabled = (plugin: Plugin, settings: AdmissionSettings | undefined): boolean =>
  settings?.plugins?.[plugin] ?? (USUAL_PLUGINS as readonly string[]).includes(plugin);
