// An ApplicationSet of Argo CD: it generates Applications from a template.
import {
  namespaceOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../api/meta/object.ts';
import { inputError } from '../../application/application-source.ts';
import {
  declared,
  unreadable,
  type Application,
  type DeclaredSource,
  type Scope,
} from '../application.ts';
import { at, mappingAt, mappingsAt, mapTexts, merged, textAt } from '../fields.ts';
import { documentsIn } from '../manifest-index.ts';
import { evaluateTemplates } from '../render/go-templates.ts';
import { argoApplicationOf } from './argo-application.ts';
import { flattened, generate, type GeneratorContext } from './argo-generators.ts';

export const argoApplicationSet: DeclaredSource = {
  group: 'argoproj.io',
  kind: 'ApplicationSet',
  namespace: 'argocd',
  fields: ['generators'],
  isBranch: true,
  applications,
};

async function applications(set: KubernetesObject, scope: Scope): Promise<Application[]> {
  const spec = mappingAt(set, 'spec');
  const isGoTemplate = spec['goTemplate'] === true;
  const found: Application[] = [];
  const gaps = new Set<string>();
  const context: GeneratorContext = {
    scope,
    isGoTemplate,
    fill: (template, all) =>
      isGoTemplate
        ? fillGo(template, all, scope)
        : Promise.resolve(all.map((one) => fillPlain(template, one))),
    onIncomplete: (reason) => gaps.add(reason),
  };
  for (const generator of mappingsAt(spec, 'generators')) {
    const generated = await generate(generator, context);
    const own = Object.values(generator).map((one) => mappingAt(one, 'template'));
    const template = {
      template: merged(mappingAt(spec, 'template'), ...own),
      patch: spec['templatePatch'] ?? '',
    };
    const filled = await context.fill(
      template,
      generated.map(({ parameters }) => parameters),
    );
    for (const [index, one] of filled.entries()) {
      const application = argoApplicationOf(applicationFrom(one, set), scope);
      const inputs = [...application.inputs, ...(generated[index]?.files ?? [])];
      found.push({ ...application, inputs, generator: set });
    }
  }
  // It has no declaration, so it is named only when a changed file belongs to no application.
  const { key, name, deployer } = declared(set, 'argocd');
  const rest = [...gaps].map((reason) =>
    unreadable({ key, name, deployer, mayDeclare: true }, inputError(reason)),
  );
  return [...found, ...rest];
}

function applicationFrom(filled: Json, set: KubernetesObject): KubernetesObject {
  const [patch] = documentsIn(textAt(filled, 'patch') ?? '', 'its templatePatch');
  const { metadata, spec } = merged(mappingAt(filled, 'template'), mappingAt(patch));
  const name = textAt(metadata, 'name') ?? '';
  if (!/^[^\s{}]+$/.test(name))
    throw inputError(`it generates an Application with the name "${name}"`);
  const named = { ...mappingAt(metadata), name, namespace: namespaceOf(set) };
  return {
    apiVersion: set.apiVersion,
    kind: 'Application',
    metadata: named,
    spec,
  } as KubernetesObject;
}

function fillPlain(template: Json, parameters: JsonObject): Json {
  const values = new Map(Object.entries(flattened(parameters)));
  return mapTexts(template, (text) =>
    text.replaceAll(/\{\{([^{}]*)\}\}/g, (all, name: string) => values.get(name.trim()) ?? all),
  );
}

const FIELD = /\{\{ *((?:\.\w+)+) *\}\}/g;

/** Most templates only name parameters, which needs no run of Helm. */
async function fillGo(template: Json, all: readonly JsonObject[], { workspace }: Scope) {
  const texts = new Set<string>();
  mapTexts(template, (text) => (text.includes('{{') && texts.add(text), text));
  const simple = (text: string, parameters: JsonObject) =>
    text.replaceAll(FIELD, (action, path: string) => {
      const value = at(parameters, ...path.split('.').slice(1));
      return typeof value === 'string' ? value : action;
    });
  const complex = [...texts].filter((text) => all.some((one) => simple(text, one).includes('{{')));
  const results = complex.length > 0 ? await evaluateTemplates(complex, all, workspace) : [];
  return all.map((parameters, index) =>
    mapTexts(
      template,
      (text) => results[index]?.[complex.indexOf(text)] ?? simple(text, parameters),
    ),
  );
}
