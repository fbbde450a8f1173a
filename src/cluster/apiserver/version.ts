// GET /version (API-201). Tools gate features on gitVersion, so it names the Kubernetes minor
// whose behaviour we follow.
import { gitVersion, type EmulatedVersion } from '../../core/api/emulated-version.ts';

export interface VersionInfo {
  readonly major: string;
  readonly minor: string;
  readonly emulationMajor: string;
  readonly emulationMinor: string;
  /** The oldest Kubernetes version whose objects and clients are supported. */
  readonly minCompatibilityMajor: string;
  readonly minCompatibilityMinor: string;
  readonly gitVersion: string;
  readonly gitCommit: string;
  readonly gitTreeState: string;
  readonly buildDate: string;
  readonly goVersion: string;
  readonly compiler: string;
  readonly platform: string;
}

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

/**
 * Builds the version document. `emulatedVersion` is the Kubernetes minor version that we follow,
 * such as `1.36`.
 */
export function versionInfo(emulatedVersion: EmulatedVersion): VersionInfo {
  const [major = '1', minor = '0'] = emulatedVersion.split('.');
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
    gitVersion: gitVersion(emulatedVersion),
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: `node${process.version.slice(1)}`,
    compiler: 'node',
    platform: `${process.platform === 'win32' ? 'windows' : process.platform}/${ARCHITECTURES[process.arch] ?? process.arch}`,
  };
}
