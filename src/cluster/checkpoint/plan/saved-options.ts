// Which options of `ordinal up` belong to a checkpoint, and which to the cluster that starts from
// it.

/**
 * The options that a checkpoint saves. The cluster's name, ports, logs and runtime are not saved,
 * because they depend on where the cluster runs.
 */
const SAVED = [
  'nodes',
  'layout',
  'images',
  'imageVolumes',
  'podNetwork',
  'hostAccess',
  'registryAccess',
  'controllers',
  'nodeMonitorPeriod',
  'nodeMonitorGracePeriod',
  'nodeStartupGracePeriod',
  'maxContainerRestartPeriod',
  'featureGates',
  'emulatedVersion',
];

type Options = Readonly<Record<string, unknown>>;

const only = (options: Options, isWanted: (name: string) => boolean) =>
  Object.fromEntries(Object.entries(options).filter(([name]) => isWanted(name)));

export const savedOptions = (options: Options): Options =>
  only(options, (name) => SAVED.includes(name));

/**
 * Merges the cluster's own options with those saved in a checkpoint. An access option that the
 * cluster has set to `none` stays `none`, so a checkpoint never gives pods more access.
 */
export function optionsAfterLoad(own: Options, saved: Options): Options {
  const denied = only(own, (name) => name.endsWith('Access') && own[name] === 'none');
  return { ...only(own, (name) => !SAVED.includes(name)), ...savedOptions(saved), ...denied };
}
