// Validates the rules of a FlowSchema.
import { dnsLabel, dnsSubdomain, isBlank, type Causes } from '../core/field-rules.ts';
import type {
  FlowSchemaSubject,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  ServiceAccountSubject,
  StatusCause,
} from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateDns1123Label } from '../meta/names.ts';

const ALL = '*';
const VERBS = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'proxy',
  'update',
  'watch',
];
/** The field that each kind of subject must set. */
const PARTS = { ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' } as const;
/** The order in which subject fields that do not match the subject's `kind` are reported. */
const FOREIGN = ['ServiceAccount', 'User', 'Group'] as const;

/** Validates one item of `spec.rules`. */
export function validateFlowRule(rule: Partial<PolicyRulesWithSubjects>, path: FieldPath): Causes {
  const { subjects = [], resourceRules = [], nonResourceRules = [] } = rule;
  const subjectsPath = path.child('subjects');
  const causes: StatusCause[] = [];
  if (subjects.length === 0) {
    causes.push(required(subjectsPath, 'subjects must contain at least one value'));
  }
  for (const [index, subject] of subjects.entries()) {
    addAll(causes, validateSubject(subject, subjectsPath.index(index)));
  }
  if (resourceRules.length === 0 && nonResourceRules.length === 0) {
    const message = 'at least one of resourceRules and nonResourceRules has to be non-empty';
    causes.push(required(path, message));
  }
  for (const [index, own] of resourceRules.entries()) {
    addAll(causes, validateResourceRule(own, path.child('resourceRules').index(index)));
  }
  for (const [index, own] of nonResourceRules.entries()) {
    addAll(causes, validatePathRule(own, path.child('nonResourceRules').index(index)));
  }
  return causes;
}

function validateSubject(subject: FlowSchemaSubject, path: FieldPath): Causes {
  const kind = FOREIGN.find((known) => known === subject.kind);
  const causes: StatusCause[] = [];
  if (kind === undefined) {
    causes.push(
      notSupported(path.child('kind'), subject.kind, ['Group', 'ServiceAccount', 'User']),
    );
    return causes;
  }
  const part = PARTS[kind];
  const own = subject[part];
  const ownPath = path.child(part);
  if (own === undefined)
    causes.push(required(ownPath, `${part} is required when subject kind is '${kind}'`));
  else if (kind === 'ServiceAccount') addAll(causes, validateAccount(own, ownPath));
  else if (isBlank(own.name)) causes.push(required(ownPath.child('name')));
  for (const other of FOREIGN) {
    const foreign = PARTS[other];
    if (other === kind || subject[foreign] === undefined) continue;
    const message = `${foreign} is forbidden when subject kind is not '${other}'`;
    causes.push(forbidden(path.child(foreign), message));
  }
  return causes;
}

function validateAccount(
  { name, namespace }: Partial<ServiceAccountSubject>,
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (isBlank(name)) causes.push(required(path.child('name')));
  else if (name !== ALL) addAll(causes, dnsSubdomain(name, path.child('name')));
  const namespacePath = path.child('namespace');
  if (isBlank(namespace))
    causes.push(required(namespacePath, 'must specify namespace for service account'));
  else addAll(causes, dnsLabel(namespace, namespacePath));
  return causes;
}

function validateVerbs(verbs: readonly string[], path: FieldPath): Causes {
  if (verbs.length === 0) return [required(path, 'verbs must contain at least one value')];
  if (verbs.includes(ALL)) return validateAlone(verbs, path, 'verbs');
  if (!verbs.every((verb) => VERBS.includes(verb))) return [notSupported(path, verbs, VERBS)];
  return [];
}

/** A wildcard must be the only entry of its list. */
function validateAlone(list: readonly string[], path: FieldPath, what: string): Causes {
  if (list.length < 2 || !list.includes(ALL)) return [];
  return [invalidValue(path, list, `if '*' is present, must not specify other ${what}`)];
}

function validateResourceRule(rule: Partial<ResourcePolicyRule>, path: FieldPath): Causes {
  const { verbs = [], apiGroups = [], resources = [] } = rule;
  // `namespaces` is null if it is unset.
  const namespaces = rule.namespaces ?? [];
  const causes: StatusCause[] = [];
  addAll(causes, validateVerbs(verbs, path.child('verbs')));
  const groupsPath = path.child('apiGroups');
  const resourcesPath = path.child('resources');
  if (apiGroups.length === 0) {
    causes.push(required(groupsPath, 'resource rules must supply at least one api group'));
  } else addAll(causes, validateAlone(apiGroups, groupsPath, 'api groups'));
  if (resources.length === 0) {
    causes.push(required(resourcesPath, 'resource rules must supply at least one resource'));
  } else addAll(causes, validateAlone(resources, resourcesPath, 'resources'));
  const namespacesPath = path.child('namespaces');
  if (namespaces.length === 0 && rule.clusterScope !== true) {
    const message = 'resource rules that are not cluster scoped must supply at least one namespace';
    causes.push(required(namespacesPath, message));
  } else if (namespaces.includes(ALL))
    addAll(causes, validateAlone(namespaces, namespacesPath, 'namespaces'));
  else addAll(causes, validateNamespaces(namespaces, namespacesPath));
  return causes;
}

function validateNamespaces(namespaces: readonly string[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, name] of namespaces.entries()) {
    for (const message of validateDns1123Label(name)) {
      const intro = "each member of this list must be '*' or a DNS-1123 label; ";
      causes.push(invalidValue(path.index(index), name, `${intro}${message}`));
    }
  }
  return causes;
}

function validatePathRule(rule: Partial<NonResourcePolicyRule>, path: FieldPath): Causes {
  const { verbs = [], nonResourceURLs: urls = [] } = rule;
  const causes: StatusCause[] = [];
  addAll(causes, validateVerbs(verbs, path.child('verbs')));
  const urlsPath = path.child('nonResourceURLs');
  if (urls.length === 0) {
    causes.push(required(urlsPath, 'nonResourceURLs must contain at least one value'));
  } else if (urls.includes(ALL)) addAll(causes, validateAlone(urls, urlsPath, 'non-resource URLs'));
  else {
    for (const [index, url] of urls.entries()) {
      const fault = urlFault(url);
      if (fault !== undefined) causes.push(invalidValue(urlsPath.index(index), url, fault));
    }
  }
  return causes;
}

function urlFault(url: string): string | undefined {
  if (url === '') return 'must not be empty';
  if (url === '/') return undefined;
  if (!url.startsWith('/')) return 'must start with slash';
  if (url.includes(' ')) return 'must not contain white-space';
  if (url.includes('//')) return 'must not contain double slash';
  const stars = url.split(ALL).length - 1;
  if (stars > 1 || (stars === 1 && !url.endsWith('/*')))
    return 'wildcard can only do suffix matching';
  return undefined;
}
