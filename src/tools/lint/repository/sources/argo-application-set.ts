// An ApplicationSet of Argo CD: it generates Applications from a template.
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { buildError, inputError } from '../../render/application-source.ts';
import {
  declaredFields,
  unreadableApplication,
  type Application,
  type DeclaredSource,
  type RenderScope,
} from '../application.ts';
import { mappingAt, mappingsAt } from '../fields.ts';
import { argoApplicationOf } from './argo-application.ts';
import { generatedApplication, mergedTemplate } from './argo-generated-application.ts';
import { runGenerator, nameOfGenerator, type GeneratorContext } from './argo-generators.ts';
import { templateFillerOf } from './argo-templates.ts';

export const argoApplicationSet: DeclaredSource = {
  deployer: 'argocd',
  group: 'argoproj.io',
  kind: 'ApplicationSet',
  namespace: 'argocd',
  fields: ['generators'],
  isBranch: true,
  applications: (set, scope) =>
    applications(set, scope).catch((error: unknown) => [withoutApplications(set, scope, error)]),
};

async function applications(set: KubernetesObject, scope: RenderScope): Promise<Application[]> {
  const spec = mappingAt(set, 'spec');
  const found: (Application & { declaration: KubernetesObject })[] = [];
  const gaps = new Set<string>();
  let assumesCluster = false;
  const context: GeneratorContext = {
    scope,
    isGoTemplate: spec['goTemplate'] === true,
    fill: templateFillerOf(spec, scope.workspace, () => gaps.size === 0),
    gaps,
    branches: new Set(),
    onAssumedCluster: () => (assumesCluster = true),
  };
  for (const generator of mappingsAt(spec, 'generators')) {
    const generated = await runGenerator(generator, context);
    const own = mappingAt(generator, nameOfGenerator(generator), 'template');
    const template = {
      template: mergedTemplate(own, mappingAt(spec, 'template')),
      patch: spec['templatePatch'] ?? '',
    };
    const filled = await context.fill(
      template,
      generated.map(({ parameters }) => parameters),
    );
    for (const [index, one] of filled.entries()) {
      const declaration = generatedApplication(one, set);
      const application = argoApplicationOf(declaration, scope);
      const inputs = [...application.inputs, ...(generated[index]?.files ?? [])];
      const branches = [...(application.branches ?? []), ...context.branches];
      const settings = () => Promise.resolve(branches);
      found.push({ ...application, declaration, inputs, branches, settings, generator: set });
    }
  }
  // Each gap becomes an unreadable application for the Applications that could not be generated. It
  // has no declaration, so it is reported only for a changed file that nothing else declares. If
  // the generated Applications are for an assumed cluster, it also changes whenever they do.
  const { key, name, deployer } = declaredFields(set, 'argocd');
  const ids = () => found.flatMap(({ inputs }) => inputs.map((input) => scope.tree.idOf(input)));
  const ofStandIns = () => Promise.resolve(assumesCluster ? [spec, ids()] : undefined);
  const rest = [...gaps].map((reason) =>
    unreadableApplication(
      { key, name, deployer, mayDeclare: true, settings: ofStandIns },
      inputError(reason),
    ),
  );
  const last = new Map(found.map((application) => [application.key, application]));
  // Duplicate names are an error only if nothing is unknown, because clusters of the same name may
  // belong to different Argo CD installations.
  const repeated = found.filter(
    (application) => gaps.size === 0 && last.get(application.key) !== application,
  );
  const repeatedKeys = new Set(repeated.map((application) => application.key));
  const checked = found.map((application) => {
    const { declaration, inputs } = application;
    const problem = repeatedKeys.has(application.key)
      ? 'its ApplicationSet generates several Applications with this name'
      : !isValidName(nameOf(declaration)) && 'its name is not valid in Kubernetes';
    if (!problem) return application;
    const fields = { ...declaredFields(declaration, 'argocd'), inputs, generator: set };
    return unreadableApplication(
      fields,
      buildError(`Argo CD does not create it, because ${problem}`),
    );
  });
  return [...checked, ...rest];
}

/**
 * Represents an ApplicationSet that cannot generate its Applications. It counts as changed when a
 * file changes that its template names literally. Those files are not its inputs, so that they are
 * still judged on their own.
 */
function withoutApplications(
  set: KubernetesObject,
  scope: RenderScope,
  error: unknown,
): Application {
  const template = { ...set, spec: mappingAt(set, 'spec', 'template', 'spec') };
  const ids = () =>
    argoApplicationOf(template, scope).inputs.map((input) => scope.tree.idOf(input));
  const settings = () => Promise.resolve().then(ids);
  const targets = () => argoApplicationOf(template, scope).targets?.() ?? [];
  return unreadableApplication(
    { ...declaredFields(set, 'argocd'), mayDeclare: true, settings, targets },
    error,
  );
}

const isValidName = (name: string) =>
  name.length <= 253 && name.split('.').every((part) => /^[a-z\d]([a-z\d-]*[a-z\d])?$/.test(part));
