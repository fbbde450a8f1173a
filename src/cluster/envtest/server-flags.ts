// Converts the flags of kube-apiserver to the settings of Ordinal's API server.
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { EMULATED_VERSIONS, type EmulatedVersion } from '../../core/api/emulated-version.ts';
import { gatesOf } from '../../core/api/feature-gates.ts';
import { ipv4Number, ipv4Text } from '../../core/api/meta/ip-address.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import { builtinResources } from '../../core/api/resources.ts';
import type { AdmissionSettings } from '../apiserver/admission/admission-settings.ts';
import { DEFAULT_CLUSTER_IP_RANGE } from '../apiserver/api-handler.ts';
import { AUTHORIZATION_MODES } from '../apiserver/authorization/authorizer.ts';
import type { ApiServerSettings } from '../embedded/api-server-settings.ts';
import { readAdmissionFlags } from './admission-flags.ts';
import {
  readClientCa,
  readServiceAccountFlags,
  readServingCertificate,
  readTokens,
} from './credential-flags.ts';
import { flagError, parseBoolean, type Flags } from './flags.ts';
import type { EnvtestVariables } from './variables.ts';

export interface ServerFlags {
  readonly apiServer: Omit<ApiServerSettings, 'warnings'>;
  readonly admission: AdmissionSettings;
  readonly emulatedVersion: EmulatedVersion;
  readonly featureGates: Readonly<Record<string, boolean>>;
  /** Absolute paths. */
  readonly audit: { readonly log: string; readonly policy: string } | undefined;
}

/** Throws OrdinalError for an invalid flag. What is not honoured is recorded in `flags`. */
export async function readServerFlags(
  flags: Flags,
  { address, variables }: { address: ApiServerSettings['address']; variables: EnvtestVariables },
): Promise<ServerFlags> {
  const hasNodes = variables.nodes > 0;
  const emulatedVersion = readVersion(flags) ?? variables.emulatedVersion;
  checkRuntimeConfig(flags);
  if (flags.boolean('allow-privileged') === false) {
    flags.ignore('allow-privileged=false', 'privileged containers are always accepted');
  }
  if (flags.integer('insecure-port', 65_535)) flags.ignore('insecure-port', 'TLS is required');
  const authorizationModes = readAuthorizationModes(flags, { hasNodes });
  const wantsAnonymous = flags.boolean('anonymous-auth') ?? true;
  return {
    apiServer: {
      address,
      serving: readServingCertificate(flags, address.host),
      clientCa: readClientCa(flags),
      tokens: readTokens(flags),
      // As in kube-apiserver, AlwaysAllow disables anonymous requests, because anybody could
      // otherwise do anything.
      allowsAnonymous: wantsAnonymous && !authorizationModes.includes('AlwaysAllow'),
      authorizationModes,
      serviceAccounts: readServiceAccountFlags(flags),
      clusterIpRange: readClusterIpRange(flags, { hasNodes }),
    },
    admission: await readAdmissionFlags(flags, { hasNodes }),
    emulatedVersion,
    featureGates: readFeatureGates(flags, emulatedVersion),
    audit: readAuditFlags(flags),
  };
}

function readAuthorizationModes(flags: Flags, { hasNodes }: { hasNodes: boolean }) {
  const name = 'authorization-mode';
  const asked = flags.list(name);
  if (asked.length === 0) return ['AlwaysAllow' as const];
  for (const mode of asked) {
    if (mode === 'Webhook' || mode === 'ABAC') {
      flags.ignore(`${name}=${mode}`, 'Ordinal has no such authorizer');
    } else if (!(AUTHORIZATION_MODES as readonly string[]).includes(mode)) {
      throw flagError(name, `has the unknown mode "${mode}"`);
    }
  }
  return AUTHORIZATION_MODES.filter(
    (mode) => asked.includes(mode) || (hasNodes && mode === 'Node'),
  );
}

/**
 * The allowed prefix lengths of the Service CIDR. kube-apiserver needs at least 8 addresses, and
 * Ordinal supports at most a /12.
 */
const PREFIX_LENGTHS = { min: 12, max: 29 };

function readClusterIpRange(flags: Flags, { hasNodes }: { hasNodes: boolean }): string {
  const name = 'service-cluster-ip-range';
  let chosen: string | undefined;
  for (const cidr of flags.list(name)) {
    const [, ip = '', length = ''] = /^(.*)\/(\d{1,3})$/.exec(cidr) ?? [];
    if (isIP(ip) === 0) throw flagError(name, `must list CIDRs, not "${cidr}"`);
    const address = ipv4Number(ip);
    const { min, max } = PREFIX_LENGTHS;
    if (address === undefined || chosen !== undefined) {
      flags.ignore(`${name}=${cidr}`, 'Services have one IPv4 range');
    } else if (Number(length) < min || Number(length) > max) {
      flags.ignore(`${name}=${cidr}`, `the prefix length must be from ${min} to ${max}`);
    } else {
      chosen = `${ipv4Text(address - (address % 2 ** (32 - Number(length))))}/${length}`;
    }
  }
  if (!hasNodes || chosen === undefined) return chosen ?? DEFAULT_CLUSTER_IP_RANGE;
  if (chosen !== DEFAULT_CLUSTER_IP_RANGE) {
    flags.ignore(name, `with ORDINAL_NODES, Services use ${DEFAULT_CLUSTER_IP_RANGE}`);
  }
  return DEFAULT_CLUSTER_IP_RANGE;
}

function readVersion(flags: Flags): EmulatedVersion | undefined {
  const asked = flags.text('emulated-version')?.replace(/^kube=/, '');
  const known = EMULATED_VERSIONS.find((version) => version === asked);
  if (asked !== undefined && !known) {
    flags.ignore(
      `emulated-version=${asked}`,
      `Ordinal emulates ${EMULATED_VERSIONS.join(' and ')}`,
    );
  }
  return known;
}

function readFeatureGates(flags: Flags, version: EmulatedVersion): Record<string, boolean> {
  const gates: Record<string, boolean> = {};
  for (const entry of flags.list('feature-gates')) {
    const [, gate = '', text = ''] = /^(?:kube:)?(\w+) *= *(.*)$/.exec(entry) ?? [];
    const isOn = parseBoolean(text);
    if (isOn === undefined) {
      throw flagError(
        'feature-gates',
        `must have the form Gate=true or Gate=false, not "${entry}"`,
      );
    }
    if (gatesOf(version).includes(gate)) gates[gate] = isOn;
    else flags.ignore(`feature-gates=${entry}`, `Ordinal cannot switch this gate in ${version}`);
  }
  return gates;
}

/**
 * Warns about `--runtime-config` entries, because Ordinal serves a fixed set of APIs. An entry that
 * matches what is served gets no warning.
 */
function checkRuntimeConfig(flags: Flags): void {
  for (const entry of flags.list('runtime-config')) {
    const [api = '', text = 'true'] = entry.split('=');
    const isServed = builtinResources.some((resource) => {
      const version = resource.group === '' ? 'api/v1' : groupVersion(resource);
      return api === version || api === `${version}/${resource.resource}`;
    });
    const isWildcard = /^api\/(all|alpha|beta|ga)$/.test(api);
    if (!isWildcard && parseBoolean(text) === isServed) continue;
    flags.ignore(`runtime-config=${entry}`, 'Ordinal serves a fixed set of APIs');
  }
}

function readAuditFlags(flags: Flags): ServerFlags['audit'] {
  const log = flags.text('audit-log-path');
  const policy = flags.text('audit-policy-file');
  if (log === '-') flags.ignore('audit-log-path=-', 'the audit log must be a file');
  else if (log && policy) return { log: resolve(log), policy: resolve(policy) };
  else if (log) flags.ignore('audit-log-path', 'it needs --audit-policy-file');
  else if (policy) flags.ignore('audit-policy-file', 'it needs --audit-log-path');
  return undefined;
}
