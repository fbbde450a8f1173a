// The versions in which admission can show an object. A webhook or a policy that is registered for
// one version also applies to requests in the others, and then receives converted objects.
import { customResourcesOf } from '../../../core/api/apiextensions/custom-kind.ts';
import { withDefaults } from '../../../core/api/apiextensions/schema-defaults.ts';
import { compileSchemaRules } from '../../../core/api/cel/schema-rules.ts';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import type { Json, KubernetesObject } from '../../../core/api/meta/object.ts';
import { storedVersionConversion } from '../../../core/api/other-forms.ts';
import {
  groupVersion,
  isCustom,
  type CustomResource,
  type ResourceDefinition,
} from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { createWebhookConverter } from '../custom-resources/convert-by-webhook.ts';
import type { AdmissionRequest } from './admission-request.ts';

/** Returns a promise only if it calls a conversion webhook. Throws 500 if that fails. */
type Convert = (object: KubernetesObject) => KubernetesObject | Promise<KubernetesObject>;

/** One version of a resource, with the conversions from and to the version of the request. */
export interface ConvertibleApiVersion {
  readonly resource: ResourceDefinition;
  readonly to: Convert;
  readonly from: Convert;
}

/** The request's own API version. */
export function requestedApiVersion(request: AdmissionRequest): ConvertibleApiVersion {
  const { face, target } = request;
  const { resource } = target;
  const same = (object: KubernetesObject) => object;
  if (!face) return { resource, to: same, from: same };
  return { resource, to: face.to, from: (shown) => face.from(shown, request.object) };
}

/** The other groups and versions of the same objects. */
export function equivalentApiVersions(request: AdmissionRequest): readonly ConvertibleApiVersion[] {
  const { resource } = request.target;
  if (isCustom(resource)) return customForms(request, resource);
  return request.face ? [] : builtinForms(resource);
}

const formsByResource = new WeakMap<ResourceDefinition, ConvertibleApiVersion[]>();

function builtinForms(resource: ResourceDefinition): readonly ConvertibleApiVersion[] {
  const known = formsByResource.get(resource);
  if (known) return known;
  const own = storedVersionConversion(resource);
  const others = own
    ? [{ resource: own.stored, to: own.toStored, from: own.fromStored }]
    : builtinResources.flatMap((other) => {
        const conversion = storedVersionConversion(other);
        if (conversion?.stored !== resource) return [];
        return [{ resource: other, to: conversion.fromStored, from: conversion.toStored }];
      });
  formsByResource.set(resource, others);
  return others;
}

function customForms(request: AdmissionRequest, own: CustomResource): ConvertibleApiVersion[] {
  const { subresource } = request.target.info;
  return allVersionsOf(own.custom.definition)
    .filter(({ version }) => version !== own.version)
    .filter(({ subresources }) => subresource === '' || subresources.includes(subresource))
    .map((resource): ConvertibleApiVersion => {
      // A Scale is the same in every version.
      if (request.face) return { ...requestedApiVersion(request), resource };
      const defaulted = (object: KubernetesObject) =>
        withDefaults(object as unknown as Json, resource.custom.schema) as unknown as typeof object;
      return {
        resource,
        to: (object) => convertCustomObject(request, object, resource),
        from: (object) => convertCustomObject(request, defaulted(object), own),
      };
    });
}

const versionsByDefinition = new WeakMap<CustomResourceDefinition, CustomResource[]>();

/** As in Kubernetes, a rule for a version that is no longer served still applies to the others. */
function allVersionsOf(definition: CustomResourceDefinition): readonly CustomResource[] {
  const known = versionsByDefinition.get(definition);
  if (known) return known;
  const versions = definition.spec.versions.map((version) => ({ ...version, served: true }));
  const allServed = { ...definition, spec: { ...definition.spec, versions } };
  const resources = customResourcesOf(allServed, compileSchemaRules);
  versionsByDefinition.set(definition, resources);
  return resources;
}

/**
 * Caches the converted objects of each request, because many webhooks and policies may need the
 * same conversion.
 */
const conversions = new WeakMap<AdmissionRequest, Map<string, Promise<KubernetesObject>>>();

/**
 * Converts a custom object to the version of `resource`. Nothing is pruned, because a field that
 * this version lacks must still be there when the object is converted back. Throws 500 if the
 * conversion webhook fails.
 */
export function convertCustomObject(
  request: AdmissionRequest,
  object: KubernetesObject,
  resource: CustomResource,
): KubernetesObject | Promise<KubernetesObject> {
  const apiVersion = groupVersion(resource);
  if (object.apiVersion === apiVersion) return object;
  const { conversion: webhook } = resource.custom;
  if (!webhook) return { ...object, apiVersion };
  const known = conversions.get(request) ?? new Map<string, Promise<KubernetesObject>>();
  conversions.set(request, known);
  const key = `${apiVersion} ${jsonText(object as unknown as Json)}`;
  const { webhooks: client, random } = request.context;
  const convert = createWebhookConverter({ webhook, client, random });
  const converted =
    known.get(key) ??
    convert([structuredClone(object)], apiVersion).then(([one]) =>
      assertDefined(one, 'the converted object'),
    );
  known.set(key, converted);
  return converted;
}
