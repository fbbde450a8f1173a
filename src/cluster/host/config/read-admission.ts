// Reads the admission settings of a configuration file: plugins and Pod Security levels.
import {
  ALWAYS_ENABLED_PLUGINS,
  OPTIONAL_PLUGINS,
  DEFAULT_ENABLED_PLUGINS,
  type AdmissionSettings,
} from '../../apiserver/admission/admission-settings.ts';
import type { ConfigField } from './field.ts';

const SWITCHES: readonly string[] = [...OPTIONAL_PLUGINS, ...DEFAULT_ENABLED_PLUGINS];

/** Returns false if the plugin cannot be put into the requested state. */
export function switchPlugin(
  plugins: Record<string, boolean>,
  name: string,
  isOn: boolean,
): boolean {
  if (!SWITCHES.includes(name)) return isOn && ALWAYS_ENABLED_PLUGINS.includes(name);
  plugins[name] = isOn;
  return true;
}

/**
 * Reads the `admission` field. `plugins` holds the plugins that kind's patches have already enabled
 * or disabled.
 */
export function readAdmission(
  field: ConfigField,
  plugins: Record<string, boolean>,
): AdmissionSettings {
  const { enable, disable, podSecurity } = field.members('enable', 'disable', 'podSecurity');
  for (const list of [enable, disable]) {
    const wrong = list
      .items()
      .find((item) => !switchPlugin(plugins, item.required(), list === enable));
    if (wrong)
      throw wrong.error(
        `is ${wrong.text()}; only these plugins can be enabled or disabled: ${SWITCHES.join(', ')}`,
      );
  }
  return { plugins, ...(podSecurity.isThere ? { podSecurity: readPodSecurity(podSecurity) } : {}) };
}

/** Uses the field names of upstream's PodSecurityConfiguration. */
export function readPodSecurity(field: ConfigField): NonNullable<AdmissionSettings['podSecurity']> {
  const { defaults, exemptions } = field.members('defaults', 'exemptions');
  defaults.members(...['enforce', 'audit', 'warn'].flatMap((mode) => [mode, `${mode}-version`]));
  const labels = defaults.entries().map(([name, value]) => {
    if (!name.endsWith('-version')) value.oneOf('privileged', 'baseline', 'restricted');
    else if (!/^(latest|v1\.(0|[1-9]\d*))$/.test(value.required()))
      throw value.error('must be latest or a version such as v1.36');
    return [`pod-security.kubernetes.io/${name}`, value.required()] as const;
  });
  const exempt = exemptions.members('namespaces').namespaces.items();
  return {
    defaults: Object.fromEntries(labels),
    exemptNamespaces: exempt.map((configField) => configField.required()),
  };
}
