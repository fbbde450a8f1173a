// The flags of kube-apiserver that enable, disable and configure admission plugins.
import { dirname, resolve } from 'node:path';
import {
  ALWAYS_ENABLED_PLUGINS,
  OPTIONAL_PLUGINS,
  DEFAULT_ENABLED_PLUGINS,
  type AdmissionSettings,
} from '../apiserver/admission/admission-settings.ts';
import { flagError, readFlagFile, type Flags } from './flags.ts';

const KNOWN: readonly string[] = [
  ...ALWAYS_ENABLED_PLUGINS,
  ...OPTIONAL_PLUGINS,
  ...DEFAULT_ENABLED_PLUGINS,
];
const ENABLE = 'enable-admission-plugins';
const CONFIGURATION = 'admission-control-config-file';

/** Throws OrdinalError `ORD_ENVTEST`, and `ORD_CONFIG` for an invalid configuration file. */
export async function readAdmissionFlags(
  flags: Flags,
  { hasNodes }: { hasNodes: boolean },
): Promise<AdmissionSettings> {
  const enabled = flags.list(ENABLE);
  const disabled = flags.list('disable-admission-plugins');
  const both = enabled.find((name) => disabled.includes(name));
  if (both !== undefined) throw flagError(ENABLE, `names ${both}, which is also disabled`);
  // kube-apiserver disables NodeRestriction by default, so enable it only for a cluster with nodes.
  const plugins: Record<string, boolean> = { NodeRestriction: hasNodes };
  for (const name of enabled) {
    if (KNOWN.includes(name)) plugins[name] = true;
    else flags.ignore(`${ENABLE}=${name}`, 'Ordinal has no such plugin');
  }
  for (const name of disabled) {
    if (KNOWN.includes(name)) plugins[name] = false;
    else flags.ignore(`disable-admission-plugins=${name}`, 'Ordinal has no such plugin');
  }
  const path = flags.text(CONFIGURATION);
  const podSecurity = path === undefined ? undefined : await readConfiguration(flags, path);
  return { plugins, ...(podSecurity && { podSecurity }) };
}

/** Reads the PodSecurity part of an AdmissionConfiguration, the only part that is supported. */
async function readConfiguration(
  flags: Flags,
  path: string,
): Promise<AdmissionSettings['podSecurity']> {
  const { ConfigField } = await import('../host/config/field.ts');
  const { readPodSecurity } = await import('../host/config/read-admission.ts');
  const parse = (name: string) =>
    ConfigField.parse(readFlagFile(CONFIGURATION, name), { name, notes: [] });
  let podSecurity: AdmissionSettings['podSecurity'];
  for (const plugin of parse(path).at('plugins').items()) {
    const name = plugin.at('name').required();
    if (name !== 'PodSecurity') {
      flags.ignore(`${CONFIGURATION} (${name})`, 'only PodSecurity can be configured');
      continue;
    }
    const inline = plugin.at('configuration');
    const own = inline.isThere
      ? inline
      : parse(resolve(dirname(path), plugin.at('path').required()));
    const exemptions = own.at('exemptions');
    for (const field of ['usernames', 'runtimeClasses']) {
      if (exemptions.at(field).items().length === 0) continue;
      flags.ignore(`${CONFIGURATION} (exemptions.${field})`, 'only namespaces can be exempt');
    }
    const namespaces = exemptions.at('namespaces').value;
    podSecurity = readPodSecurity(
      own.part({ defaults: own.at('defaults').value, exemptions: { namespaces } }),
    );
  }
  return podSecurity;
}
