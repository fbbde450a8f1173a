// The kernel settings that decide whether non-root users may create namespaces.
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';

const SETTINGS = [
  'kernel.apparmor_restrict_unprivileged_userns',
  'kernel.unprivileged_userns_clone',
  'user.max_user_namespaces',
];

/** Returns the settings by sysctl name, omitting those that this kernel lacks. */
export function sandboxSettings(): Readonly<Record<string, string>> {
  const settings = SETTINGS.map((name) => [name, readSetting(name)] as const);
  return Object.fromEntries(settings.filter(([, value]) => value !== ''));
}

const readSetting = (name: string) =>
  readTextOrEmpty(`/proc/sys/${name.replaceAll('.', '/')}`).trim();
