// Recognizes the plugins of Argo CD that only build a kustomization, or also fill in secrets. Their
// definitions are read from the repository, and never run.
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { RenderScope } from '../application.ts';
import { jsonValueAt, cached, mapTexts, orElse, textAt, textsAt } from '../fields.ts';
import { documentsIn, type ManifestIndex } from '../manifest-index.ts';
import { placeholderFor } from '../unknown-values.ts';
import type { Workspace } from '../workspace.ts';

export type PluginBehaviour = 'builds' | 'fills-secrets';

const BUILD =
  /^(kustomize build|kubectl kustomize)( (\.\/?|--[\w-]+(=\w+)?|LoadRestrictionsNone))*$/;
const FILL =
  /^argocd-vault-plugin generate( -| (-s|-c|--secret-name|--config-path)[ =][\w./:${}"-]+| --verbose[\w-]*)+$/;
/** Matches the `init` commands that are known to leave the files unchanged. */
const HARMLESS_INIT = /^(|true|echo [^;&|>`(\n]*|helm dep\w* (build|up\w*)( \|\| true)?)$/;

interface Definition {
  readonly name: string;
  readonly spec: JsonObject;
}

const DEFINITIONS = new WeakMap<ManifestIndex, Definition[]>();

/** Undefined if the repository does not define the plugin, or if it does anything else. */
export function behaviourOfPlugin(
  name: string,
  { tree, index }: RenderScope,
): PluginBehaviour | undefined {
  const definitions = cached(DEFINITIONS, index, () =>
    [...tree.entries.keys()]
      .filter((file) => /\.ya?ml$/.test(file))
      .flatMap((file) => definitionsInText(index.readText(file))),
  );
  const works = definitions
    .filter((definition) =>
      [definition.name, `${definition.name}-${textAt(definition.spec, 'version')}`].includes(name),
    )
    .map(({ spec }) => workOf(spec));
  return new Set(works).size === 1 ? works[0] : undefined;
}

function definitionsInText(text: string): Definition[] {
  if (!/\bgenerate[\\"]*:/.test(text)) return [];
  // The file may be a template of a chart.
  const plain = text.replaceAll(/^ *\{\{.*/gm, '').replaceAll(/\{\{[^{}\n]*\}\}/g, 'templated');
  return orElse(() => documentsIn(plain, ''), [])
    .filter((document) => typeof document === 'object')
    .flatMap((document) => definitionsIn(document, undefined));
}

/**
 * A plugin's definition is a ConfigManagementPlugin, an item of argocd-cm, or a member of the
 * chart's values.
 */
function definitionsIn(value: Json, outerName: string | undefined): Definition[] {
  if (typeof value === 'string') return definitionsInText(value);
  if (Array.isArray(value)) return value.flatMap((item) => definitionsIn(item, undefined));
  if (!isJsonObject(value)) return [];
  const name = textAt(value, 'name') ?? outerName;
  if (name !== undefined && jsonValueAt(value, 'generate', 'command'))
    return [{ name, spec: value }];
  return Object.entries(value).flatMap(([key, member]) =>
    definitionsIn(member, key === 'spec' ? textAt(value, 'metadata', 'name') : key),
  );
}

function workOf(spec: JsonObject): PluginBehaviour | undefined {
  const [build = '', ...filters] = scriptOf(spec['generate'])
    .split('|')
    .map((part) => part.trim());
  if (!BUILD.test(build) || !HARMLESS_INIT.test(scriptOf(spec['init']))) return undefined;
  if (filters.length === 0) return 'builds';
  return filters.every((filter) => FILL.test(filter)) ? 'fills-secrets' : undefined;
}

const scriptOf = (step: unknown) =>
  [...textsAt(step, 'command'), ...textsAt(step, 'args')]
    .join(' ')
    .replaceAll(/( |\\\n)+/g, ' ')
    .replace(/^[\w/]*sh (-\w*o pipefail )?-\w*c\s+(set -[\w -]+[;\n])?/, '')
    .trim();

/** Replaces what argocd-vault-plugin would fill in with placeholders. */
export function withUnknownSecrets(
  object: KubernetesObject,
  workspace: Workspace,
): KubernetesObject {
  const setting = (name: string) =>
    textAt(object.metadata, 'annotations', `avp.kubernetes.io/${name}`);
  if (setting('ignore') === 'true') return object;
  // If an annotation gives the secret's path for the whole object, a bare `<key>` is a reference
  // too.
  const references = setting('path') === undefined ? /<path:[^<>\n]+>/g : /<[^<>\n]+>/g;
  const replace = (text: string) =>
    text.replaceAll(references, (reference) => {
      const identity = reference.startsWith('<path:')
        ? reference
        : `${setting('path')}${reference}`;
      return placeholderFor('a secret of argocd-vault-plugin', identity, workspace);
    });
  // In the data of a Secret, the reference may or may not be encoded.
  const replaceEncoded = (text: string) => {
    const plain = text.includes('<') ? text : Buffer.from(text, 'base64').toString();
    const replaced = replace(plain);
    return replaced === plain ? text : Buffer.from(replaced).toString('base64');
  };
  const members = Object.entries(object as unknown as JsonObject).map(([key, member]) => {
    const change = object.kind === 'Secret' && key === 'data' ? replaceEncoded : replace;
    return [key, mapTexts(member, (text, isName) => (isName ? text : change(text)))];
  });
  return Object.fromEntries(members) as KubernetesObject;
}
