// Evaluates the Go templates of ApplicationSets and ResourceSets. Helm has the same language and
// functions, and its templates can neither run a program nor read a file.
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { inputError } from '../../render/application-source.ts';
import { helmProblem, runHelm } from '../../render/run-helm.ts';
import { digestOf, jsonText } from '../fields.ts';
import { computeOnce, writeFolder, type Workspace } from '../workspace.ts';

/** Functions that Helm lacks, by their names. Each is a template that gets the last argument. */
export type TemplateFunctions = Readonly<Record<string, string>>;

/** The template functions of the Flux Operator. */
const FLUX_FUNCTIONS: TemplateFunctions = {
  slugify: '{{ regexReplaceAll "[^a-z0-9]+" (lower .) "-" | trunc 63 | trimAll "-" }}',
};

const LITERAL = /"(?:\\.|[^"\\])*"|`[^`]*`|'(?:\\.|[^'\\])*'|\/\*(?:(?!\*\/).)*\*\//s.source;
/** A literal or a comment may have `}}` in it. */
const ACTION = new RegExp(`\\{\\{(?:${LITERAL}|[^"\`'/]|\\/(?!\\*))*?\\}\\}`, 'gs');

export const mapActions = (template: string, change: (action: string) => string) =>
  template.replaceAll(ACTION, change);

/** Changes the code in an action, but not its literals and comments. */
export const mapCode = (action: string, change: (code: string) => string) =>
  action
    .split(new RegExp(`(${LITERAL})`, 's'))
    .map((part, index) => (index % 2 === 0 ? change(part) : part))
    .join('');

const withFunctions = (template: string, functions: TemplateFunctions) =>
  mapActions(template, (action) =>
    mapCode(action, (code) =>
      code.replaceAll(/(?<![\w.$])\w+/g, (name) =>
        Object.hasOwn(functions, name) ? `include "${name}"` : name,
      ),
    ),
  );

/** For each of the `contexts`, the results of all templates. */
export function evaluateTemplates(
  templates: readonly string[],
  contexts: readonly JsonObject[],
  workspace: Workspace,
  functions = FLUX_FUNCTIONS,
): Promise<string[][]> {
  const values = jsonText({ contexts });
  const calls = templates.map((_, index) => `(include "t${index}" .)`).join(' ');
  const definitions = Object.entries(functions).map(
    ([name, body]) => `{{ define "${name}" }}${body}{{ end }}`,
  );
  const files = new Map([
    ['Chart.yaml', jsonText({ apiVersion: 'v2', name: 'template', version: '1.0.0' })],
    ['values.yaml', values],
    ['templates/_functions', definitions.join('\n')],
    ...templates.map((text, index): [string, string] => [
      `templates/_${index}`,
      `{{ define "t${index}" }}${withFunctions(text, functions)}{{ end }}`,
    ]),
    [
      'templates/results.yaml',
      `results:\n{{ range .Values.contexts }}- R{{ list ${calls} | toJson | b64enc }}\n{{ end }}`,
    ],
  ]);
  return computeOnce(workspace, `templates ${digestOf(jsonText([...files]))}`, async () => {
    const outcome = await runHelm(['template', writeFolder(files, workspace)], workspace);
    if (outcome.exitCode !== 0) {
      throw inputError(`cannot evaluate its template: ${helmProblem(outcome)}`);
    }
    return Array.from(
      outcome.stdout.matchAll(/^- R(\S+)$/gm),
      ([, text = '']) => JSON.parse(Buffer.from(text, 'base64').toString()) as string[],
    );
  });
}
