// The configurable admission plugins, under upstream's names.

/** The plugins that are disabled by default. */
export const OPTIONAL_PLUGINS = [
  'AlwaysPullImages',
  'OwnerReferencesPermissionEnforcement',
] as const;

/** The plugins that are enabled by default, and that users may disable. */
export const DEFAULT_ENABLED_PLUGINS = [
  'DefaultIngressClass',
  'DefaultStorageClass',
  'DefaultTolerationSeconds',
  'LimitRanger',
  'PodSecurity',
  'ResourceQuota',
  'ServiceAccount',
] as const;

/**
 * The plugins that nodes and controllers rely on, which are enabled by default. A cluster's
 * configuration file cannot disable them, but the API server flags of a test can.
 */
const CORE_PLUGINS = [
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
  'StorageObjectInUseProtection',
  'TaintNodesByCondition',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionWebhook',
] as const;

export const ALWAYS_ENABLED_PLUGINS: readonly string[] = CORE_PLUGINS;

export type Plugin = (
  | typeof OPTIONAL_PLUGINS
  | typeof DEFAULT_ENABLED_PLUGINS
  | typeof CORE_PLUGINS
)[number];

export interface AdmissionSettings {
  /** Overrides the default of each plugin; true enables it. */
  readonly plugins?: Readonly<Partial<Record<Plugin, boolean>>>;
  readonly podSecurity?: {
    /** Default Pod Security labels for namespaces that lack them. */
    readonly defaults: Readonly<Record<string, string>>;
    readonly exemptNamespaces: readonly string[];
  };
}

export const isEnabled = (plugin: Plugin, settings: AdmissionSettings | undefined): boolean =>
  settings?.plugins?.[plugin] ?? !(OPTIONAL_PLUGINS as readonly string[]).includes(plugin);
