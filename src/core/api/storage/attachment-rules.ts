// The API server's rules for VolumeAttachments and VolumeAttributesClasses.
import { dnsSubdomain, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from '../core/object-meta-validation.ts';
import { validateVolumeSpec } from '../core/volume/persistent-volume-validation.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type {
  VolumeAttachment,
  VolumeAttachmentSource,
  VolumeAttachmentSpec,
  VolumeAttachmentStatus,
  VolumeAttributesClass,
  VolumeError,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidValue,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { semanticEqual } from '../meta/json-equal.ts';
import { simpleKind } from '../simple-kind.ts';
import { validateParameters, validateProvisioner } from './storage-class-rules.ts';

const SPEC = fieldPath('spec');
const STATUS = fieldPath('status');
const CLUSTER_WIDE = { namespaced: false, nameRule: subdomainName };
const ONE_SOURCE = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
const METADATA_LIMIT = 256 * 1024;
const MESSAGE_LIMIT = 1024;

/** A VolumeAttachment as sent, whose required fields may be missing. */
interface Given {
  readonly spec?: Partial<VolumeAttachmentSpec> | undefined;
  readonly status?: VolumeAttachmentStatus | undefined;
}

export const volumeAttachmentRules = simpleKind<VolumeAttachment>({
  hasStatus: true,
  statusKeepsMetadata: true,
  unconditionalUpdate: false,
  initialStatus: () => ({ attached: false }),
  check: validateAttachment,
  validateUpdate: validateAttachmentUpdate,
  validateStatusUpdate: validateAttachmentUpdate,
});

function validateAttachmentUpdate(attachment: VolumeAttachment, old: VolumeAttachment): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(attachment.metadata, CLUSTER_WIDE));
  addAll(causes, validateAttachment(attachment));
  if (semanticEqual(attachment.spec, old.spec)) return causes;
  causes.push(invalidValue(SPEC, internalSpec(attachment.spec), 'field is immutable'));
  return causes;
}

/** Converts the spec to upstream's internal Go form, which error messages print. */
function internalSpec(spec: Partial<VolumeAttachmentSpec> = {}): object {
  const { attacher = '', source, nodeName = '' } = spec;
  const { persistentVolumeName = null, inlineVolumeSpec = null } = source ?? {};
  const from = { PersistentVolumeName: persistentVolumeName, InlineVolumeSpec: inlineVolumeSpec };
  return { Attacher: attacher, Source: from, NodeName: nodeName };
}

function validateAttachment({ spec, status }: Given): Causes {
  const { attacher = '', source = {}, nodeName = '' } = spec ?? {};
  const causes: StatusCause[] = [];
  addAll(causes, validateDriverName(attacher, SPEC.child('attacher')));
  addAll(causes, validateSource(source, SPEC.child('source')));
  addAll(causes, dnsSubdomain(nodeName, SPEC.child('nodeName')));
  if (status) addAll(causes, validateStatus(status));
  const name = source.persistentVolumeName;
  if (name !== undefined)
    addAll(causes, dnsSubdomain(name, SPEC.child('source', 'persistentVolumeName')));
  return causes;
}

function validateSource(source: VolumeAttachmentSource, path: FieldPath): Causes {
  const { persistentVolumeName: name, inlineVolumeSpec: inline } = source;
  const causes: StatusCause[] = [];
  if (inline === undefined && name === undefined) causes.push(required(path, ONE_SOURCE));
  else if (inline !== undefined && name !== undefined) causes.push(forbidden(path, ONE_SOURCE));
  else if (inline !== undefined) {
    addAll(causes, validateVolumeSpec(inline, path.child('inlineVolumeSpec'), { inline: true }));
  } else if (name === '') {
    const message = 'must specify non empty persistentVolumeName';
    causes.push(required(path.child('persistentVolumeName'), message));
  }
  return causes;
}

function validateStatus({ attachmentMetadata, ...status }: VolumeAttachmentStatus): Causes {
  const sizes = Object.entries(attachmentMetadata ?? {}).map(
    ([key, value]) => Buffer.byteLength(key) + Buffer.byteLength(value),
  );
  const size = sizes.reduce((sum, part) => sum + part, 0);
  const causes: StatusCause[] = [];
  if (size > METADATA_LIMIT)
    causes.push(tooLong(STATUS.child('attachmentMetadata'), METADATA_LIMIT));
  addAll(causes, validateError(status.attachError, STATUS.child('attachError')));
  addAll(causes, validateError(status.detachError, STATUS.child('detachError')));
  return causes;
}

function validateError(error: VolumeError | undefined, path: FieldPath): Causes {
  const { message = '', errorCode: code = 0 } = error ?? {};
  // As upstream, the error message states METADATA_LIMIT, although MESSAGE_LIMIT is enforced.
  const causes: StatusCause[] = [];
  if (Buffer.byteLength(message) > MESSAGE_LIMIT)
    causes.push(tooLong(path.child('message'), METADATA_LIMIT));
  if (code >= 0) return causes;
  const range = 'must be between 0 and 2147483647, inclusive';
  causes.push(invalidValue(path.child('errorCode'), code, range));
  return causes;
}

export const volumeAttributesClassRules = simpleKind<VolumeAttributesClass>({
  check: validateClass,
  validateUpdate(attributes, old) {
    const causes: StatusCause[] = [];
    addAll(causes, validateMetadataUpdate(attributes.metadata, old.metadata));
    for (const field of ['driverName', 'parameters'] as const) {
      if (semanticEqual(attributes[field], old[field])) continue;
      causes.push(forbidden(fieldPath(field), `updates to ${field} are forbidden.`));
    }
    addAll(causes, validateMetadata(attributes.metadata, CLUSTER_WIDE));
    addAll(causes, validateClass(attributes));
    return causes;
  },
});

function validateClass({ driverName, parameters = {} }: VolumeAttributesClass): Causes {
  const path = fieldPath('parameters');
  const causes: StatusCause[] = [];
  addAll(causes, validateProvisioner(driverName, fieldPath('driverName')));
  addAll(causes, validateParameters(parameters, path));
  if (Object.keys(parameters).length > 0) return causes;
  causes.push(required(path, 'must contain at least one key/value pair'));
  return causes;
}
