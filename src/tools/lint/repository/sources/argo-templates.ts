// Fills the templates of an ApplicationSet, with or without `goTemplate`.
import type { Json, JsonObject } from '../../../../core/api/meta/object.ts';
import { buildError } from '../../render/application-source.ts';
import { jsonValueAt, mapTexts, textsAt } from '../fields.ts';
import { evaluateTemplates, mapActions, mapCode } from '../render/go-templates.ts';
import type { Workspace } from '../workspace.ts';

/** Fills the templates in a value, once for each set of parameters. */
export type FillTemplates = (template: Json, parameters: readonly JsonObject[]) => Promise<Json[]>;

/**
 * Returns the function that fills an ApplicationSet's templates. While `isComplete` returns false,
 * a missing parameter is no error, because Argo CD may have parameters that we do not know.
 */
export function templateFillerOf(
  spec: JsonObject,
  workspace: Workspace,
  isComplete: () => boolean,
): FillTemplates {
  const option = textsAt(spec, 'goTemplateOptions').findLast((text) =>
    text.startsWith('missingkey='),
  );
  const isStrict = () => option === 'missingkey=error' && isComplete();
  return spec['goTemplate'] === true
    ? (template, all) => fillGo(template, all, { isStrict: isStrict(), workspace })
    : (template, all) => Promise.resolve(all.map((object) => fillPlain(template, object)));
}

const fillPlain = (template: Json, parameters: JsonObject) =>
  mapTexts(template, (text) =>
    text.replaceAll(/\{\{([^{}]*)\}\}/g, (all, name: string) => {
      const value = jsonValueAt(parameters, name.trim());
      return typeof value === 'string' ? value : all;
    }),
  );

const FIELD = /\{\{ *((?:\.\w+)+) *\}\}/g;

/** Most templates only name parameters, which needs no run of Helm. */
async function fillGo(
  template: Json,
  all: readonly JsonObject[],
  { isStrict, workspace }: { isStrict: boolean; workspace: Workspace },
) {
  const texts = new Set<string>();
  mapTexts(template, (text) => (text.includes('{{') && texts.add(text), text));
  const simple = (text: string, parameters: JsonObject) =>
    text.replaceAll(FIELD, (action, path: string) => {
      const value = jsonValueAt(parameters, ...path.split('.').slice(1));
      return typeof value === 'string' ? value : action;
    });
  const complex = [...texts].filter((text) =>
    all.some((object) => simple(text, object).includes('{{')),
  );
  const functions: Record<string, string> = { normalize: `{{ ${NORMALIZED} }}` };
  const forHelm = (code: string) => withFields(withSlugs(checked(code), functions), isStrict);
  const converted = complex.map((text) => mapActions(text, (action) => mapCode(action, forHelm)));
  const results =
    complex.length > 0 ? await evaluateTemplates(converted, all, workspace, functions) : [];
  return all.map((parameters, index) =>
    mapTexts(
      template,
      (text) => results[index]?.[complex.indexOf(text)] ?? simple(text, parameters),
    ),
  );
}

const ONLY_OF_HELM =
  /(?<![\w.$])(include|tpl|required|lookup|(to|from|mustTo)Toml|mustToYaml|toYamlPretty|fromJsonArray)\b/;

function checked(code: string): string {
  const name = ONLY_OF_HELM.exec(code)?.[0];
  if (name === undefined) return code;
  throw buildError(`its template uses the function ${name}, which Argo CD does not have`);
}

const NORMALIZED = 'regexReplaceAll "[^a-z0-9.-]" (lower .) "-" | trunc 253 | trimAll "-."';

/**
 * Rewrites each call `slugify [LENGTH [KEEPS_WORDS]] NAME` to a generated function, one for each
 * combination of the two options.
 */
function withSlugs(code: string, functions: Record<string, string>): string {
  const dashed = (text: string) => `regexReplaceAll "[^a-z0-9]+" (${text}) "-" | trimAll "-"`;
  return code.replaceAll(
    /(?<![\w.$])slugify\b(?:\s+(\d+)(?:\s+(true|false)\b)?)?/g,
    (_, length: string = '50', keepsWords: string = 'true') => {
      const name = `slugify_${length}_${keepsWords}`;
      const words = `regexFind "^.{0,${length}}-" (print $all "-") | trimSuffix "-"`;
      functions[name] =
        keepsWords === 'true'
          ? `{{ $all := ${dashed(NORMALIZED)} }}{{ ${words} | default (trunc ${length} $all) }}`
          : `{{ ${dashed(`${NORMALIZED} | trunc ${length}`)} }}`;
      return name;
    },
  );
}

/**
 * Rewrites field accesses so that Helm treats missing keys as Argo CD does. In Helm, a missing `.a`
 * gives nothing, but `.a.b` fails. In Argo CD both give nothing, as `(.a).b` does in Helm, or both
 * fail with `missingkey=error`.
 */
function withFields(code: string, isStrict: boolean): string {
  return code.replaceAll(
    /(?<![\w.$)])(\$\w*)?((?:\.[A-Za-z_]\w*)+)/g,
    (_, variable: string | undefined, path: string) => {
      const checks: string[] = [];
      let parent = variable ?? '.';
      for (const key of path.split('.').slice(1, -1)) {
        checks.push(hasEntry(parent, key));
        parent = `(${parent}).${key}`;
      }
      const last = path.slice(path.lastIndexOf('.') + 1);
      const guard = isStrict ? `and ${[...checks, hasEntry(parent, last)].join(' ')} ` : '';
      return `(${guard}${parent}).${last}`;
    },
  );
}

const hasEntry = (parent: string, key: string) =>
  `(or (not (kindIs "map" ${parent})) (hasKey ${parent} "${key}") (fail "it has no parameter ${key}, and sets missingkey=error"))`;
