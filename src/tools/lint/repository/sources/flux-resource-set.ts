// A ResourceSet of the Flux Operator: templates of objects, and the inputs that fill them.
import { stringify } from 'yaml';
import {
  nameOf,
  namespaceOf,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { identityOf } from '../../plan/object-names.ts';
import { inputError } from '../../render/application-source.ts';
import { withNamespaces } from '../../render/render-source.ts';
import { declaredFields, type DeclaredSource, type RenderScope } from '../application.ts';
import { jsonValueAt, digestOf, jsonText, mappingAt, mappingsAt, once, textAt } from '../fields.ts';
import { objectsIn } from '../manifest-index.ts';
import { evaluateTemplates, mapCode } from '../render/go-templates.ts';
import { withCommonMetadata } from './flux-patches.ts';
import { sourceNotFoundError, referenceOf } from './flux-source.ts';

const PROVIDER = 'ResourceSetInputProvider';

export const fluxResourceSet: DeclaredSource = {
  deployer: 'flux',
  group: 'fluxcd.controlplane.io',
  kind: 'ResourceSet',
  namespace: 'flux-system',
  fields: ['resources', 'resourcesTemplate'],
  isBranch: true,
  applications(declaration, scope) {
    const inputs = once(() => inputsOf(declaration, scope));
    const render = async () => ({ objects: await objectsOf(declaration, await inputs(), scope) });
    const mayDeclare = /kustomize\.toolkit\.fluxcd\.io\/v|"HelmRelease"|: HelmRelease/.test(
      jsonText(declaration),
    );
    return [
      { ...declaredFields(declaration, 'flux'), inputs: [], settings: inputs, mayDeclare, render },
    ];
  },
};

async function inputsOf(declaration: KubernetesObject, scope: RenderScope): Promise<JsonObject[]> {
  if (textAt(declaration, 'spec', 'inputStrategy', 'name') === 'Permute') {
    throw inputError('the input strategy Permute is not supported');
  }
  // The operator adds to each input the object that it comes from.
  const from = (source: KubernetesObject, input: JsonObject): JsonObject => {
    const { apiVersion, kind } = source;
    return {
      ...input,
      provider: { apiVersion, kind, name: nameOf(source), namespace: namespaceOf(declaration) },
    };
  };
  const inputs = mappingsAt(declaration, 'spec', 'inputs').map((object) =>
    from(declaration, object),
  );
  for (const entry of mappingsAt(declaration, 'spec', 'inputsFrom')) {
    for (const provider of await providersOf(entry, declaration, scope)) {
      if (textAt(provider, 'spec', 'type') !== 'Static') {
        throw inputError(
          `only the cluster knows the inputs of the ${PROVIDER} ${nameOf(provider)}`,
        );
      }
      const id = digestOf(nameOf(provider)).slice(0, 8);
      inputs.push(from(provider, { id, ...mappingAt(provider, 'spec', 'defaultValues') }));
    }
  }
  return inputs;
}

async function providersOf(entry: JsonObject, set: KubernetesObject, scope: RenderScope) {
  const labels = Object.entries(mappingAt(entry, 'selector', 'matchLabels'));
  if (jsonValueAt(entry, 'selector', 'matchExpressions'))
    throw inputError('matchExpressions are not supported');
  const inFiles = scope.index.objectsOfKind(PROVIDER).map(([, one]) => one);
  const names = entry['selector']
    ? [...scope.siblings, ...inFiles]
        .filter(
          (object) =>
            object.kind === PROVIDER && ['', namespaceOf(set)].includes(namespaceOf(object)),
        )
        .filter((object) =>
          labels.every(([name, value]) => object.metadata.labels?.[name] === value),
        )
        .map(nameOf)
    : [textAt(entry, 'name') ?? ''];
  return await Promise.all(
    [...new Set(names)].map(async (name) => {
      const reference = referenceOf({ kind: PROVIDER, name }, set);
      return (await scope.find(reference)) ?? Promise.reject(sourceNotFoundError(reference));
    }),
  );
}

/** A ResourceSet's template has its actions in `<< >>`, and `inputs` is a function. */
const asGoTemplate = (template: string) =>
  template.replaceAll(/<<(?!:)(.*?)>>|\{\{/gs, (_, action?: string) =>
    action === undefined
      ? '{{ "{{" }}'
      : `{{${mapCode(action, (code) => code.replaceAll(/(?<![\w.$])inputs\b/g, '$$.inputs'))}}}`,
  );

async function objectsOf(set: KubernetesObject, inputs: readonly JsonObject[], scope: RenderScope) {
  const spec = mappingAt(set, 'spec');
  const templates = [
    ...mappingsAt(spec, 'resources').map((object) =>
      stringify(object, {
        lineWidth: 0,
        singleQuote: true,
        version: '1.1',
        aliasDuplicateObjects: false,
      }),
    ),
    textAt(spec, 'resourcesTemplate') ?? '',
  ];
  const hasInputs = inputs.length > 0 || 'inputsFrom' in spec;
  const contexts = (hasInputs ? inputs : [{}]).map((object) => ({ inputs: object }));
  const texts = await evaluateTemplates(templates.map(asGoTemplate), contexts, scope.workspace);
  const objects = withNamespaces(
    texts.flat().flatMap((text) => objectsIn(text, `the ResourceSet ${nameOf(set)}`)),
    namespaceOf(set),
  ).filter(
    ({ metadata }) => metadata.annotations?.['fluxcd.controlplane.io/reconcile'] !== 'disabled',
  );
  // Of objects with the same name, the first counts.
  const distinct = new Map(objects.toReversed().map((object) => [identityOf(object), object]));
  return withCommonMetadata([...distinct.values()].toReversed(), spec);
}
