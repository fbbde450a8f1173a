// Derives the served resources from a CustomResourceDefinition (CRD), one for each version.
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
  WebhookConversion,
} from '../generated/types.ts';
import type { KindRules } from '../kind-rules.ts';
import { isConditionTrue } from '../meta/conditions.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import type { Json, KubernetesObject } from '../meta/object.ts';
import type { CustomResource, ResourceDefinition, Verb } from '../resource-definition.ts';
import { toServerSideApplySchema } from './apply-schema.ts';
import type { CustomKind } from './custom-resource.ts';
import { customRules } from './custom-rules.ts';
import { prune } from './prune.ts';
import { withDefaults } from './schema-defaults.ts';
import type { SchemaRules } from './schema-rules.ts';
import type { Schema } from './structural-schema.ts';
import { byVersionPriority } from './version-priority.ts';

/** True when the CRD is served. */
export function isEstablished({ status }: CustomResourceDefinition): boolean {
  return isConditionTrue(status?.conditions, 'Established');
}

/** True when both CRDs have the same spec and accepted names. */
export function isSameKind(a: CustomResourceDefinition, b: CustomResourceDefinition): boolean {
  return jsonEqual(a.spec, b.spec) && jsonEqual(a.status?.acceptedNames, b.status?.acceptedNames);
}

const NO_SCHEMA: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

/** The verbs of a custom resource, in the order in which discovery lists them. */
// prettier-ignore
const VERBS: readonly Verb[] = [
  'delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch',
];

function schemaOf({ schema }: CustomResourceDefinitionVersion): Schema {
  return schema?.openAPIV3Schema ?? NO_SCHEMA;
}

/** The served resources of a CRD, whether it is established or not. They have no KindRules yet. */
export function namesOfDefinition(definition: CustomResourceDefinition) {
  const { spec, status } = definition;
  const names = status?.acceptedNames ?? spec.names;
  return servedVersions(definition)
    .toSorted((a, b) => byVersionPriority(a.name, b.name))
    .map((version): ResourceDefinition => {
      const { subresources = {} } = version;
      return {
        group: spec.group,
        version: version.name,
        resource: names.plural,
        kind: names.kind,
        singular: names.singular ?? '',
        model: '',
        namespaced: spec.scope === 'Namespaced',
        shortNames: names.shortNames ?? [],
        categories: names.categories ?? [],
        verbs: VERBS,
        subresources: [
          ...(subresources.status === undefined ? [] : ['status']),
          ...(subresources.scale === undefined ? [] : ['scale']),
        ],
      };
    });
}

/**
 * API-1007: a terminating CRD without served versions serves its storage version, so that its
 * objects can be deleted.
 */
function servedVersions({ metadata, spec: { versions } }: CustomResourceDefinition) {
  const served = versions.filter((version) => version.served);
  const isEnding = metadata.deletionTimestamp !== undefined;
  return served.length === 0 && isEnding ? versions.filter(({ storage }) => storage) : served;
}

/** The served resources of a CRD, including their rules and conversions. */
export function customResourcesOf(
  definition: CustomResourceDefinition,
  makeSchemaRules: (schema: Schema) => SchemaRules | undefined,
): CustomResource[] {
  return namesOfDefinition(definition).map((resource) => ({
    ...resource,
    custom: customKind(definition, resource, makeSchemaRules),
  }));
}

function customKind(
  definition: CustomResourceDefinition,
  resource: ResourceDefinition,
  makeSchemaRules: (schema: Schema) => SchemaRules | undefined,
): CustomKind {
  const { spec } = definition;
  const version = versionNamed(definition, resource.version);
  const schema = schemaOf(version);
  const apiVersion = `${spec.group}/${version.name}`;
  const { kind, namespaced } = resource;
  let rules: KindRules | undefined;
  let compiled: [SchemaRules | undefined] | undefined;
  const makeRules = () =>
    customRules({
      namespaced,
      kind,
      apiVersion,
      version,
      schema,
      schemaRules: () => (compiled ??= [makeSchemaRules(schema)])[0],
    });
  return {
    definition,
    listKind: definition.status?.acceptedNames?.listKind ?? spec.names.listKind ?? `${kind}List`,
    schema,
    // Compiling is slow and loads the expression engines, so it waits until the rules are used.
    get rules() {
      return (rules ??= makeRules());
    },
    columns: version.additionalPrinterColumns ?? [],
    selectable: (version.selectableFields ?? []).map(({ jsonPath }) => jsonPath.replace(/^\./, '')),
    scale: version.subresources?.scale,
    applySchema: toServerSideApplySchema(schema),
    apiVersions: new Set(spec.versions.map(({ name }) => `${spec.group}/${name}`)),
    isEnding: definition.metadata.deletionTimestamp !== undefined,
    deprecation: deprecationOf(definition, resource),
    conversion: webhookOf(definition),
    storedVersion: `${spec.group}/${storageOf(definition, version).name}`,
    ...storedForms(definition, version),
  };
}

function versionNamed({ spec }: CustomResourceDefinition, name: string) {
  const version = spec.versions.find((candidate) => candidate.name === name);
  if (!version) throw new Error(`the definition has no version ${name}`);
  return version;
}

/**
 * Returns the conversions between this version and the stored form (API-1008). The strategy None
 * only changes apiVersion, and each version is pruned by its own schema.
 */
function storedForms(
  definition: CustomResourceDefinition,
  version: CustomResourceDefinitionVersion,
): Pick<CustomKind, 'fromStored' | 'toStored'> {
  const { spec } = definition;
  const schemas = new Map<string, Schema>(
    spec.versions.map((definitionVersion) => [
      `${spec.group}/${definitionVersion.name}`,
      schemaOf(definitionVersion),
    ]),
  );
  const own = `${spec.group}/${version.name}`;
  const storage = storageOf(definition, version);
  const stored = `${spec.group}/${storage.name}`;
  return {
    fromStored(object) {
      const schema = schemas.get(object.apiVersion) ?? schemaOf(version);
      const complete = withDefaults(pruned(object, schema), schema);
      return converted(complete as unknown as KubernetesObject, own, schemaOf(version));
    },
    // Webhook conversion happens later, in the storage layer.
    toStored: webhookOf(definition)
      ? (object) => object
      : (object) => converted(object, stored, schemaOf(storage)),
  };
}

function storageOf(
  { spec }: CustomResourceDefinition,
  otherwise: CustomResourceDefinitionVersion,
): CustomResourceDefinitionVersion {
  return spec.versions.find(({ storage }) => storage) ?? otherwise;
}

function webhookOf({ spec }: CustomResourceDefinition): WebhookConversion | undefined {
  const { strategy, webhook } = spec.conversion ?? {};
  return strategy === 'Webhook' ? webhook : undefined;
}

function pruned(object: KubernetesObject, schema: Schema): Json {
  return prune(object as unknown as Json, schema, true).value;
}

function converted(object: KubernetesObject, apiVersion: string, schema: Schema): KubernetesObject {
  if (object.apiVersion === apiVersion) return object;
  return { ...(pruned(object, schema) as unknown as KubernetesObject), apiVersion };
}

function deprecationOf(
  definition: CustomResourceDefinition,
  { group, version, kind }: ResourceDefinition,
): string | undefined {
  const { deprecated, deprecationWarning } = versionNamed(definition, version);
  if (deprecated !== true) return undefined;
  if (deprecationWarning !== undefined) return deprecationWarning;
  const text = `${group}/${version} ${kind} is deprecated`;
  const better = definition.spec.versions
    .filter(({ served, deprecated: old }) => served && old !== true)
    .map(({ name }) => name)
    .filter((name) => byVersionPriority(name, version) < 0)
    .sort(byVersionPriority)[0];
  return better === undefined ? text : `${text}; use ${group}/${better} ${kind}`;
}
