// iSCSI disks, in pods and in persistent volumes.
import type { StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidValue, required, type FieldPath } from '../../meta/field-errors.ts';
import { stringOrUndefined } from '../../meta/object.ts';
import { isBlank, requiredText, type Causes } from '../field-rules.ts';
import { validateLun, type VolumeSourceFields, type SourceOwner } from './volume-source.ts';

const KINDS = {
  iqn: /iqn\.\d{4}-\d{2}\.([A-Za-z0-9\-.]+)(:[^,;*&$|\s]+)$/,
  eui: /^eui.[A-Za-z0-9]{16}$/,
  naa: /^naa.[A-Za-z0-9]{32}$/,
};
const PORTAL_LIMIT = 64;

export function validateIscsi(
  source: VolumeSourceFields,
  path: FieldPath,
  owner: SourceOwner,
): Causes {
  const portal = stringOrUndefined(source['targetPortal']) ?? '';
  const iqn = stringOrUndefined(source['iqn']);
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(portal, path.child('targetPortal')));
  if (owner.persistent)
    addAll(causes, validatePortalLength(source, path.child('targetportal'), owner));
  if (isBlank(iqn)) causes.push(required(path.child('iqn')));
  else addAll(causes, validateInitiator(iqn, path.child('iqn'), owner));
  addAll(causes, validateLun(source['lun'], path));
  const chap = source['chapAuthDiscovery'] === true || source['chapAuthSession'] === true;
  const secret = source['secretRef'];
  if (chap && secret === undefined) causes.push(required(path.child('secretRef')));
  if (owner.persistent && typeof secret === 'object' && secret !== null) {
    addAll(
      causes,
      requiredText(stringOrUndefined(Reflect.get(secret, 'name')), path.child('secretRef', 'name')),
    );
  }
  const initiator = stringOrUndefined(source['initiatorName']);
  if (initiator !== undefined) {
    addAll(causes, validateInitiator(initiator, path.child('initiatorname'), owner));
  }
  return causes;
}

/** Limits the combined length of volume name and portal, which become a file name. */
export function validatePortalLength(
  source: VolumeSourceFields,
  path: FieldPath,
  { name, persistent }: SourceOwner,
): Causes {
  const portal = stringOrUndefined(source['targetPortal']) ?? '';
  if (source['initiatorName'] === undefined) return [];
  if (`${name}:${portal}`.length <= PORTAL_LIMIT) return [];
  const message =
    'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters ' +
    'if iscsi.initiatorName is specified.';
  return [invalidValue(path, persistent ? portal : name, message)];
}

function validateInitiator(value: string, path: FieldPath, { persistent }: SourceOwner): Causes {
  const kind = (['iqn', 'eui', 'naa'] as const).find((prefix) => value.startsWith(prefix));
  const causes: StatusCause[] = [];
  if (kind === undefined) {
    const hint = persistent ? '' : ' starting with iqn, eui, or naa';
    causes.push(invalidValue(path, value, `must be valid format${hint}`));
  } else if (!KINDS[kind].test(value))
    causes.push(invalidValue(path, value, 'must be valid format'));
  return causes;
}
