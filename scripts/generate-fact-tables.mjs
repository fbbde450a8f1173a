// Derives the tables of facts about types from what the groups say of theirs, in *-facts.ts below
// src/core/api. Each is made for those who read it, so that nothing has to be sorted out at start.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readFacts } from './read-facts.mjs';
import { writeIfChanged } from './write-if-changed.mjs';

const out = join(dirname(fileURLToPath(import.meta.url)), '../src/core/api/generated');
const model = JSON.parse(readFileSync(join(out, 'type-model.json'), 'utf8'));

const { allFacts, laterFields } = await readFacts();
const types = new Map();
for (const group of allFacts) {
  for (const [name, facts] of Object.entries(group.types)) {
    if (types.has(name)) throw new Error(`two groups have facts of ${name}`);
    types.set(name, facts);
  }
}
for (const [path, { number, facts }] of Object.entries(laterFields)) {
  const [name, field] = path.split('.');
  const { numbers = '', fields: own, ...rest } = types.get(name) ?? {};
  const all = { ...own, ...(facts && { [field]: facts }) };
  types.set(name, { ...rest, numbers: `${numbers} ${field}=${number}`.trim(), fields: all });
}
for (const name of Object.keys(model)) {
  if (!types.has(name)) throw new Error(`no group has facts of ${name}: its numbers, at least`);
}

/** `[Type.field, facts]` of all fields, by type and as in the struct. */
const fields = [...types].toSorted(byName).flatMap(([name, { fields: own = {} }]) =>
  Object.entries(own).map(([field, facts]) => {
    if (!model[name]?.[field]) throw new Error(`${name} has no field ${field}`);
    return [`${name}.${field}`, facts];
  }),
);

function byName([one], [other]) {
  return one < other ? -1 : 1;
}

/** Paths of the fields for which it holds. */
const where = (holds) => fields.filter(([, facts]) => holds(facts)).map(([path]) => path);

/** What the fields that have it say under a name, by path. */
const each = (name, valueOf = (value) => value) =>
  Object.fromEntries(
    fields
      .filter(([, facts]) => facts[name] !== undefined)
      .map(([path, facts]) => [path, valueOf(facts[name], facts)]),
  );

/** What the types that have it say under a name. */
const eachType = (name) =>
  Object.fromEntries(
    [...types]
      .toSorted(byName)
      .filter(([, facts]) => facts[name] !== undefined)
      .map(([type, facts]) => [type, facts[name]]),
  );

const always = {};
for (const [path, { always: value }] of fields) {
  const [type, field] = path.split('.');
  if (value !== undefined) (always[type] ??= []).push([field, value]);
}

const goPackage = (name) => (name.includes('.') ? name : `v1.${name}`);

const tables = {
  'go-shape': {
    pointers: where(({ pointer }) => pointer),
    omitted: where(({ omitEmpty }) => omitEmpty),
    quantities: where(({ quantity }) => quantity),
    always,
  },
  'go-names': {
    renamed: eachType('goName'),
    embedded: eachType('embeds'),
    values: each('goType', goPackage),
    wholes: each('goWhole', goPackage),
  },
  'merge-keys': {
    strategies: each('patchStrategy', (strategy, { patchMergeKey = '' }) => [
      strategy,
      patchMergeKey,
    ]),
    maps: each('listMapKeys'),
    sets: where(({ listType }) => listType === 'set'),
    keyDefaults: each('keyDefaults'),
    atomicTypes: Object.keys(eachType('structType')),
    atomicMaps: where(({ mapType }) => mapType === 'atomic'),
    granular: where(({ structType }) => structType === 'granular'),
  },
  'field-schemas': {
    enums: each('enum'),
    defaults: each('default'),
    withoutDefault: where(({ noDefault }) => noDefault),
  },
  'field-numbers': eachType('numbers'),
  'later-fields': Object.entries(laterFields).map(([path, { since }]) => [path, since]),
};

for (const [name, table] of Object.entries(tables)) {
  writeIfChanged(join(out, `${name}.json`), JSON.stringify(table));
}
