// Upstream type metadata for apiextensions.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const apiextensionsTypeFacts: GroupFacts = {
  models: ['V1CustomResourceDefinition'],
  types: {
    ApiextensionsV1ServiceReference: {
      numbers: 'namespace name path port',
      goName: 'ServiceReference',
      fields: {
        path: { pointer: true },
        port: { pointer: true },
      },
    },
    ApiextensionsV1WebhookClientConfig: {
      numbers: 'service caBundle url',
      goName: 'WebhookClientConfig',
      fields: {
        url: { pointer: true },
      },
    },
    CustomResourceColumnDefinition: { numbers: 'name type format description priority jsonPath' },
    CustomResourceConversion: {
      numbers: 'strategy webhook',
      fields: {
        strategy: { goType: 'ConversionStrategyType' },
      },
    },
    CustomResourceDefinition: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { default: {} },
      },
    },
    CustomResourceDefinitionCondition: {
      numbers: 'type status lastTransitionTime reason message observedGeneration',
      fields: {
        type: { goType: 'CustomResourceDefinitionConditionType' },
        status: { goType: 'ConditionStatus' },
      },
    },
    CustomResourceDefinitionNames: {
      numbers: 'plural singular shortNames kind listKind categories',
    },
    CustomResourceDefinitionSpec: {
      numbers: 'group names=3 scope versions=7 conversion=9 preserveUnknownFields',
      fields: {
        names: { always: {} },
        scope: { goType: 'ResourceScope' },
        versions: { always: null },
      },
    },
    CustomResourceDefinitionStatus: {
      numbers: 'conditions acceptedNames storedVersions observedGeneration',
      fields: {
        conditions: { listMapKeys: ['type'] },
        acceptedNames: { default: {} },
      },
    },
    CustomResourceDefinitionVersion: {
      numbers:
        'name served storage schema subresources additionalPrinterColumns deprecated deprecationWarning selectableFields',
      fields: {
        deprecationWarning: { pointer: true },
      },
    },
    CustomResourceSubresourceScale: {
      numbers: 'specReplicasPath statusReplicasPath labelSelectorPath',
      fields: {
        labelSelectorPath: { pointer: true },
      },
    },
    CustomResourceSubresources: { numbers: 'status scale' },
    CustomResourceValidation: { numbers: 'openAPIV3Schema' },
    ExternalDocumentation: { numbers: 'description url' },
    JSONSchemaProps: {
      numbers:
        'id $schema $ref description type format title default maximum exclusiveMaximum minimum exclusiveMinimum maxLength minLength pattern maxItems minItems uniqueItems multipleOf enum maxProperties minProperties required items allOf oneOf anyOf not properties additionalProperties patternProperties dependencies additionalItems definitions externalDocs example nullable x-kubernetes-preserve-unknown-fields x-kubernetes-embedded-resource x-kubernetes-int-or-string x-kubernetes-list-map-keys x-kubernetes-list-type x-kubernetes-map-type x-kubernetes-validations',
      fields: {
        $schema: { goType: 'JSONSchemaURL' },
        $ref: { pointer: true },
        maximum: { pointer: true },
        minimum: { pointer: true },
        maxLength: { pointer: true },
        minLength: { pointer: true },
        maxItems: { pointer: true },
        minItems: { pointer: true },
        multipleOf: { pointer: true },
        maxProperties: { pointer: true },
        minProperties: { pointer: true },
        dependencies: { goWhole: 'JSONSchemaDependencies' },
        definitions: { goWhole: 'JSONSchemaDefinitions' },
        'x-kubernetes-preserve-unknown-fields': { pointer: true },
        'x-kubernetes-list-type': { pointer: true },
        'x-kubernetes-map-type': { pointer: true },
        'x-kubernetes-validations': {
          goWhole: 'ValidationRules',
          patchStrategy: 'merge',
          patchMergeKey: 'rule',
          listMapKeys: ['rule'],
        },
      },
    },
    SelectableField: { numbers: 'jsonPath' },
    ValidationRule: {
      numbers: 'rule message messageExpression reason fieldPath optionalOldSelf',
      fields: {
        reason: {
          goType: 'FieldValueErrorReason',
          pointer: true,
          enum: [
            'FieldValueDuplicate',
            'FieldValueForbidden',
            'FieldValueInvalid',
            'FieldValueRequired',
          ],
        },
        optionalOldSelf: { pointer: true },
      },
    },
    WebhookConversion: { numbers: 'clientConfig=2 conversionReviewVersions' },
  },
};
