// Environment variables of containers: names, values and their sources.
import type {
  ConfigMapKeySelector,
  EnvFromSource,
  EnvVar,
  EnvVarSource,
  FileKeySelector,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidForEach, invalidValue, required, type FieldPath } from '../../meta/field-errors.ts';
import { validateConfigMapKey, validateRelaxedEnvVarName } from '../../meta/names.ts';
import { dnsLabel, isBlank, requiredText, type Causes } from '../field-rules.ts';
import { subdomainName } from '../object-meta-validation.ts';
import { validateNoBacksteps } from '../path-validation.ts';
import { validateFieldRef, validateResourceFieldRef } from './downward-api-validation.ts';

const FIELDS: readonly string[] = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
];

/** The `env` of a container. */
export function validateEnv(variables: readonly EnvVar[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  variables.forEach((variable, i) => {
    const name = variable.name ?? '';
    const namePath = path.index(i).child('name');
    if (name === '') causes.push(required(namePath));
    else addAll(causes, invalidForEach(namePath, name, validateRelaxedEnvVarName(name)));
    if (variable.valueFrom) {
      const sourcePath = path.index(i).child('valueFrom');
      addAll(causes, validateSource(variable.valueFrom, variable.value ?? '', sourcePath));
    }
  });
  return causes;
}

function validateSource(source: EnvVarSource, value: string, path: FieldPath): Causes {
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef } = source;
  const causes: StatusCause[] = [];
  if (fieldRef) addAll(causes, validateFieldRef(fieldRef, path.child('fieldRef'), FIELDS));
  if (resourceFieldRef) {
    addAll(
      causes,
      validateResourceFieldRef(resourceFieldRef, path.child('resourceFieldRef'), false),
    );
  }
  if (configMapKeyRef)
    addAll(causes, validateKeyRef(configMapKeyRef, path.child('configMapKeyRef')));
  if (secretKeyRef) addAll(causes, validateKeyRef(secretKeyRef, path.child('secretKeyRef')));
  if (fileKeyRef) addAll(causes, validateFileKeyRef(fileKeyRef, path.child('fileKeyRef')));
  const count = Object.values(source).filter((member) => member !== undefined).length;
  if (count === 0) {
    causes.push(
      invalidValue(
        path,
        '',
        'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, ' +
          '`secretKeyRef` or `fileKeyRef`',
      ),
    );
  } else if (value !== '') {
    causes.push(invalidValue(path, '', 'may not be specified when `value` is not empty'));
  } else if (count > 1) {
    causes.push(invalidValue(path, '', 'may not have more than one field specified at a time'));
  }
  return causes;
}

function validateKeyRef(reference: ConfigMapKeySelector, path: FieldPath): Causes {
  const name = reference.name ?? '';
  const causes: StatusCause[] = [];
  addAll(causes, invalidForEach(path.child('name'), name, subdomainName(name, false)));
  const key = reference.key ?? '';
  if (key === '') causes.push(required(path.child('key')));
  else addAll(causes, invalidForEach(path.child('key'), key, validateConfigMapKey(key)));
  return causes;
}

function validateFileKeyRef(reference: Partial<FileKeySelector>, path: FieldPath): Causes {
  const { key = '', volumeName = '', path: file = '' } = reference;
  const causes: StatusCause[] = [];
  if (key === '') causes.push(required(path.child('key')));
  else addAll(causes, invalidForEach(path.child('key'), key, validateRelaxedEnvVarName(key)));
  if (volumeName === '') causes.push(required(path.child('volumeName')));
  else addAll(causes, dnsLabel(volumeName, path.child('volumeName')));
  addAll(causes, requiredText(file, path.child('path')));
  if (file !== '') addAll(causes, validateNoBacksteps(file, path.child('path')));
  return causes;
}

/** The `envFrom` of a container. */
export function validateEnvFrom(sources: readonly EnvFromSource[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [i, source] of sources.entries()) {
    const itemPath = path.index(i);
    if (!isBlank(source.prefix)) {
      const messages = validateRelaxedEnvVarName(source.prefix);
      addAll(causes, invalidForEach(itemPath.child('prefix'), source.prefix, messages));
    }
    const { configMapRef, secretRef } = source;
    if (configMapRef)
      addAll(causes, validateNameRef(configMapRef.name, itemPath.child('configMapRef')));
    if (secretRef) addAll(causes, validateNameRef(secretRef.name, itemPath.child('secretRef')));
    if (!configMapRef && !secretRef) {
      causes.push(invalidValue(path, '', 'must specify one of: `configMapRef` or `secretRef`'));
    } else if (configMapRef && secretRef) {
      causes.push(invalidValue(path, '', 'may not have more than one field specified at a time'));
    }
  }
  return causes;
}

function validateNameRef(name: string | undefined, path: FieldPath): Causes {
  if (isBlank(name)) return [required(path.child('name'))];
  return invalidForEach(path.child('name'), name, subdomainName(name, true));
}
