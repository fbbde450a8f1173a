// The Windows options of security contexts.
import type { PodSpec, WindowsSecurityContextOptions, StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidForEach, invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import { validateDns1123Subdomain } from '../../meta/names.ts';
import type { Causes } from '../field-rules.ts';
import type { LocatedContainer } from './located-containers.ts';

const SPEC_LIMIT_KIB = 64;
const DOMAIN_LIMIT = 256;
const USER_LIMIT = 104;
const DELETE = '\x7f';
const NET_BIOS = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const DNS_LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?';
const DNS_DOMAIN = new RegExp(`^${DNS_LABEL}(?:\\.${DNS_LABEL})*$`);
const BAD_USER = /["/\\:;|=,+*?<>@[\]]/;

export function validateWindowsOptions(
  options: WindowsSecurityContextOptions | undefined,
  path: FieldPath,
): Causes {
  const { gmsaCredentialSpecName: name, gmsaCredentialSpec: spec } = options ?? {};
  const causes: StatusCause[] = [];
  if (name !== undefined) {
    const messages = validateDns1123Subdomain(name);
    addAll(causes, invalidForEach(path.child('gmsaCredentialSpecName'), name, messages));
  }
  const specPath = path.child('gmsaCredentialSpec');
  if (spec === '') {
    causes.push(invalidValue(specPath, spec, 'gmsaCredentialSpec cannot be an empty string'));
  } else if (spec !== undefined && Buffer.byteLength(spec) > SPEC_LIMIT_KIB * 1024) {
    const message = `gmsaCredentialSpec size must be under ${SPEC_LIMIT_KIB} KiB`;
    causes.push(invalidValue(specPath, spec, message));
  }
  const user = options?.runAsUserName;
  if (user === undefined) return causes;
  for (const message of userFaults(user)) {
    causes.push(invalidValue(path.child('runAsUserName'), user, `runAsUserName${message}`));
  }
  return causes;
}

function hasControls(text: string): boolean {
  return Array.from(text).some((character) => character < ' ' || character === DELETE);
}

/** Validates a Windows user name of the form `user` or `domain\user`. */
function userFaults(text: string): readonly string[] {
  const [first = '', second, ...more] = text.split('\\');
  const found: string[] = [];
  if (text === '') found.push(' cannot be an empty string');
  else if (hasControls(text)) found.push(' cannot contain control characters');
  else if (more.length > 0) found.push(' cannot contain more than one backslash');
  else {
    const user = second ?? first;
    if (second !== undefined) addAll(found, domainFaults(first));
    if (user === '') found.push("'s User cannot be empty");
    else if (user.length > USER_LIMIT) {
      found.push(`'s User length must not be longer than ${USER_LIMIT} characters`);
    }
    if (/^[. ]+$/.test(user)) found.push("'s User cannot contain only periods or spaces");
    if (BAD_USER.test(user)) {
      found.push('\'s User cannot contain the following characters: "/\\:;|=,+*?<>@[]');
    }
  }
  return found;
}

function domainFaults(domain: string): readonly string[] {
  const found: string[] = [];
  if (domain.length >= DOMAIN_LIMIT) {
    found.push(`'s Domain length must be under ${DOMAIN_LIMIT} characters`);
  }
  if (NET_BIOS.test(domain) || DNS_DOMAIN.test(domain)) return found;
  found.push("'s Domain doesn't match the NetBios nor the DNS format");
  return found;
}

/** Either all containers of a pod are HostProcess containers or none, and they need hostNetwork. */
export function validateHostProcess(
  spec: PodSpec,
  path: FieldPath,
  containers: readonly LocatedContainer[],
): Causes {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess;
  let all = 0;
  let onHost = 0;
  const causes: StatusCause[] = [];
  for (const { container, containerPath } of containers) {
    const own = container.securityContext?.windowsOptions?.hostProcess;
    all++;
    if (own ?? ofPod ?? false) onHost++;
    if (ofPod === undefined || own === undefined || ofPod === own) continue;
    const ownPath = containerPath.child('securityContext', 'windowsOptions', 'hostProcess');
    const message = `pod hostProcess value must be identical if both are specified, was ${ofPod}`;
    causes.push(invalidValue(ownPath, own, message));
  }
  if (onHost === 0) return causes;
  if (onHost !== all) {
    const rule = 'then all containers must be HostProcess containers';
    causes.push(invalidValue(path, '', `If pod contains any hostProcess containers ${rule}`));
  }
  if (spec.hostNetwork === true) return causes;
  const message = 'hostNetwork must be true if pod contains any hostProcess containers';
  causes.push(invalidValue(path.child('hostNetwork'), false, message));
  return causes;
}
