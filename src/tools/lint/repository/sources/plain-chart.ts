// A chart that nothing declares. Each values file beside it, such as values-prod.yaml, is taken for
// an installation of its own.
import { posix } from 'node:path';
import { withNamespaces } from '../../render/render-source.ts';
import type { Application, FileSource } from '../application.ts';
import { objectsIn } from '../manifest-index.ts';
import { assembleChart, chartInputs } from '../render/assemble-chart.ts';
import { chartSourceOf, helmTemplate, plainValues } from '../render/helm-release.ts';
import type { Revision } from '../revision.ts';
import { declaresByTemplates } from './declarations.ts';

const VARIANT = /^(?:values[-._](?!schema\.)(.+)|(.+)[-._]values|values\/(.+))\.ya?ml$/;

export const plainChart: FileSource = {
  matches: (file, { index }) =>
    posix.basename(file) === 'Chart.yaml' && !/^type: *["']?library/m.test(index.readText(file)),
  inputs: (file, { tree }) => chartInputs(tree, posix.dirname(file)),
  variants(file, revision) {
    const folder = posix.dirname(file);
    const named = revision.tree.filesUnder(folder).flatMap((path) => {
      const [, ...names] = VARIANT.exec(posix.relative(`/${folder}`, `/${path}`)) ?? [];
      const name = names.find(Boolean);
      return name === undefined
        ? []
        : { name, applications: [applicationOf(folder, path, revision)] };
    });
    const alone = applicationOf(folder, undefined, revision);
    if (named.length > 0 && alone.mayDeclare) return named;
    return [{ applications: [alone], isGuess: named.length > 0 }, ...named];
  },
};

function applicationOf(
  folder: string,
  values: string | undefined,
  revision: Revision,
): Application {
  const { tree, workspace } = revision;
  const inputs = [...chartInputs(tree, folder), ...[values ?? []].flat()];
  const mayDeclare = declaresByTemplates(inputs, revision);
  return {
    key: `chart ${values ?? folder}`,
    name: values ?? folder,
    deployer: 'helm',
    inputs,
    mayDeclare,
    isRelease: !mayDeclare,
    async render() {
      const chart = await assembleChart({ tree, path: folder }, workspace);
      const settings = {
        release: chart.name?.toLowerCase().replaceAll('_', '-') ?? 'chart',
        namespace: mayDeclare ? 'argocd' : 'default',
        values: values === undefined ? [] : [plainValues(tree.text(values), values, workspace)],
      };
      const source = chartSourceOf(chart, settings, workspace);
      if (!mayDeclare) return { source, chartName: chart.name };
      const text = await helmTemplate(source, {}, revision);
      return { objects: withNamespaces(objectsIn(text, folder), settings.namespace) };
    },
  };
}
