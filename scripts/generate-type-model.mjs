// Derives our one type model from the pinned Kubernetes client package (a development dependency):
//   src/core/api/generated/types.ts         TypeScript interfaces for the rooms and for users
//   src/core/api/generated/type-model.json  the same at run time: field names, types, required-ness
//   src/core/api/generated/type-docs.json   texts about types and fields, for tables and OpenAPI
//   src/core/api/generated/template-docs.json  short ones for the CRD of OrdinalSets
// The output is git-ignored. What the package does not say is in the facts of each group
// (src/core/api/group-facts.ts); generate-fact-tables.mjs makes tables of it.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { readFacts } from './read-facts.mjs';
import { readKindTexts, readTypeTexts } from './read-type-texts.mjs';
import { writeIfChanged } from './write-if-changed.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const models = join(root, 'node_modules/@kubernetes/client-node/dist/gen/models');
const out = join(root, 'src/core/api/generated');

const { allFacts, laterFields } = await readFacts();

/** Kinds we serve or answer; every type they reach is generated too. */
const rootModels = allFacts.flatMap((group) => group.models);

/** What the model has as scalars or as anything, and OpenAPI as types. */
const namedTypes = [
  'Time MicroTime FieldsV1 RawExtension IntOrString CustomResourceSubresourceStatus JSON',
  'JSONSchemaPropsOrArray JSONSchemaPropsOrBool JSONSchemaPropsOrStringArray',
].flatMap((line) => line.split(' '));

const primitives = new Map([
  ['string', 'string'],
  ['boolean', 'boolean'],
  ['Date', 'time'],
  ['any', 'any'],
  ['object', 'any'],
  ['IntOrString', 'int-or-string'],
]);

/** `V1PodSpec` → `PodSpec`, `CoreV1Event` → `Event`, `EventsV1Event` → `EventsV1Event`. */
const renamed = new Map([
  ['CoreV1Event', 'Event'],
  ['CoreV1EventSeries', 'EventSeries'],
  ['CoreV1EndpointPort', 'EndpointPort'],
  ['RbacV1Subject', 'RbacSubject'],
  ['FlowcontrolV1Subject', 'FlowSchemaSubject'],
  ['V1HorizontalPodAutoscaler', 'HorizontalPodAutoscalerV1'],
  ['V1HorizontalPodAutoscalerSpec', 'HorizontalPodAutoscalerSpecV1'],
  ['V1HorizontalPodAutoscalerStatus', 'HorizontalPodAutoscalerStatusV1'],
  ['V1CrossVersionObjectReference', 'CrossVersionObjectReferenceV1'],
  ['DiscoveryV1EndpointPort', 'EndpointSlicePort'],
  ['AuthenticationV1TokenRequest', 'TokenRequest'],
  ['ResourceV1ResourceClaim', 'ResourceClaim'],
]);
const typeName = (model) => renamed.get(model) ?? model.replace(/^V\d+(?=[A-Z])/, '');

function fieldType(attribute) {
  const { format } = attribute;
  const type = attribute.type.trim();
  const array = /^Array<(.*)>$/.exec(type);
  if (array) return `[]${fieldType({ type: array[1], format })}`;
  const map = /^\{ \[key: string\]: (.*?);? \}$/.exec(type);
  if (map) return `{}${fieldType({ type: map[1], format })}`;
  if (type === 'V1MicroTime') return 'microtime';
  if (type === 'Date') return format === 'date-time-micro' ? 'microtime' : 'time';
  if (type === 'number') return format || 'int32';
  if (type === 'string') {
    if (format === 'byte') return 'bytes';
    if (format === 'int-or-string') return 'int-or-string';
    if (format.startsWith('date-time')) return 'time';
    return 'string';
  }
  if (primitives.has(type)) return primitives.get(type);
  return type;
}

const types = {};
const docs = {};
/** Of types that are no part of the model, by their own names. */
const furtherDocs = Object.fromEntries(
  namedTypes.map((name) => [name, readTypeTexts(`V1${name}`) ?? readTypeTexts(name)]),
);
const pending = [...rootModels];
while (pending.length > 0) {
  const model = pending.pop();
  if (types[model]) continue;
  if (!existsSync(join(models, `${model}.js`)))
    throw new Error(`no model ${model} in the client package`);
  const module = await import(pathToFileURL(join(models, `${model}.js`)).href);
  const declaration = readFileSync(join(models, `${model}.d.ts`), 'utf8');
  const fields = {};
  for (const attribute of module[model].attributeTypeMap) {
    const type = fieldType(attribute);
    const required = declaration.includes(`'${attribute.name}':`);
    fields[attribute.baseName] = { type, required };
    const reference = type.replace(/^(\[\]|\{\})+/, '');
    if (/^[A-Z]/.test(reference)) pending.push(reference);
  }
  types[model] = fields;
  docs[model] = { ...readKindTexts(declaration), ...readTypeTexts(model) };
  const listTexts = readTypeTexts(`${model}List`);
  if (listTexts) furtherDocs[`${typeName(model)}List`] = listTexts;
}

for (const [path, { type, text }] of Object.entries(laterFields)) {
  const [owner, field] = path.split('.');
  const model = `V1${owner}`;
  if (types[model]?.[field]) throw new Error(`the client package has ${path} now: move its facts`);
  const named = type.replace(/!$/, '').replace(/[A-Z]\w*$/, 'V1$&');
  (types[model] ??= {})[field] = { type: named, required: type.endsWith('!') };
  (docs[model] ??= {})[field] = text;
}

const owners = new Map();
for (const model of Object.keys(types)) {
  const other = owners.get(typeName(model));
  if (other) throw new Error(`${model} and ${other} have the same name: rename one`);
  owners.set(typeName(model), model);
}

const scalarTypeScript = {
  string: 'string',
  int32: 'number',
  int64: 'number',
  double: 'number',
  number: 'number',
  boolean: 'boolean',
  time: 'string',
  microtime: 'string',
  bytes: 'string',
  'int-or-string': 'number | string',
  any: 'unknown',
};
function typeScript(type) {
  if (type.startsWith('[]')) return `Array<${typeScript(type.slice(2))}>`;
  if (type.startsWith('{}')) return `Record<string, ${typeScript(type.slice(2))}>`;
  const scalar = scalarTypeScript[type];
  if (scalar) return scalar;
  return roots.has(type) ? `Embedded<${typeName(type)}>` : typeName(type);
}

const roots = new Set(rootModels.filter((model) => types[model].metadata));
const embedded = `/** An object inside another: it need not say what it is. */
export type Embedded<T> = Omit<T, 'apiVersion' | 'kind'> & {
  apiVersion?: string | undefined;
  kind?: string | undefined;
};

`;
const interfaces = Object.keys(types)
  .sort()
  .map((model) => {
    const lines = Object.entries(types[model]).map(([name, { type, required }]) => {
      const always =
        required || (roots.has(model) && ['apiVersion', 'kind', 'metadata'].includes(name));
      const text = typeScript(type);
      const key = /^[A-Za-z_$][\w$]*$/.test(name) ? name : `'${name}'`;
      const field = always ? `  ${key}: ${text};` : `  ${key}?: ${text} | undefined;`;
      return `${comment(docs[model][name], '  ')}${field}`;
    });
    const told = comment(docs[model][''], '');
    return `${told}export interface ${typeName(model)} {\n${lines.join('\n')}\n}\n`;
  });

/** Editors show it beside the code. */
function comment(text, indent) {
  if (!text) return '';
  return `${indent}/** ${text.replace(/\s+/g, ' ').replaceAll('*/', '*\\/')} */\n`;
}

const runtimeModel = {};
for (const model of Object.keys(types).sort()) {
  const fields = {};
  for (const [name, { type, required }] of Object.entries(types[model])) {
    const prefix = /^(\[\]|\{\})*/.exec(type)[0];
    const base = type.slice(prefix.length);
    const text = prefix + (/^[A-Z]/.test(base) ? typeName(base) : base);
    fields[name] = required ? `${text}!` : text;
  }
  runtimeModel[typeName(model)] = fields;
}

mkdirSync(out, { recursive: true });
const header =
  '// Generated by scripts/generate-type-model.mjs from @kubernetes/client-node (Apache-2.0). Do not edit.\n';
writeIfChanged(join(out, 'types.ts'), header + embedded + interfaces.join('\n'));
writeIfChanged(join(out, 'type-model.json'), JSON.stringify(runtimeModel));
const namedDocs = Object.keys(docs)
  .sort()
  .map((model) => [typeName(model), docs[model]]);
const further = Object.entries(furtherDocs).toSorted(([a], [b]) => (a < b ? -1 : 1));
const allDocs = Object.fromEntries([...namedDocs, ...further]);
writeIfChanged(join(out, 'type-docs.json'), JSON.stringify(allDocs));

// The first sentence about the most used fields of templates, for the CRD of OrdinalSets. The whole
// texts would not fit into the 256 KiB annotation that `kubectl apply` writes.
const summarized = ['PodSpec', 'Container', 'VolumeMount', 'PersistentVolumeClaimSpec'];
const summaries = summarized.flatMap((type) =>
  Object.entries(allDocs[type])
    .filter(([field]) => field !== '')
    .map(([field, text]) => [
      `${type}.${field}`,
      text.split(/(?<=[a-z)]{2}\.)\s|\n| More info/)[0],
    ]),
);
writeIfChanged(join(out, 'template-docs.json'), JSON.stringify(Object.fromEntries(summaries)));
