// The schema of a list of objects, built-in or custom (API-1011).
import type { TypeDocs } from '../type-docs.ts';
import { schemaReference, type Schema } from './named-schemas.ts';
import { schemaName } from './schema-names.ts';

const CONVENTIONS =
  'https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md';

/** The members that all objects have: `apiVersion`, `kind` and `metadata`. */
export function metaProperties(docs: TypeDocs): Record<string, Schema> {
  return {
    ...kindProperties(docs),
    metadata: {
      ...described(docs['Pod']?.['metadata']),
      allOf: [schemaReference(schemaName('ObjectMeta'))],
    },
  };
}

function kindProperties({ Pod: texts = {} }: TypeDocs): Record<string, Schema> {
  const property = (name: string) => ({ ...described(texts[name]), type: 'string' });
  return { apiVersion: property('apiVersion'), kind: property('kind') };
}

const described = (text: string | undefined): Schema =>
  text === undefined ? {} : { description: text };

interface ListedKind {
  readonly group: string;
  readonly version: string;
  /** The kind of the items. */
  readonly kind: string;
  readonly listKind: string;
  /** The name of the objects' schema. */
  readonly item: string;
}

/** The schema of lists of a built-in kind, whose type in the model is `model`. */
export function listSchema(listed: ListedKind, model: string, docs: TypeDocs): Schema {
  const texts = docs[`${model}List`] ?? {};
  return listWith(listed, {
    docs,
    text: texts[''],
    items: texts['items'],
    metadata: { ...described(texts['metadata']), default: {} },
  });
}

/** The schema of lists of a custom kind, called `plural` in paths. */
export function customListSchema(listed: ListedKind, plural: string, docs: TypeDocs): Schema {
  return listWith(listed, {
    docs,
    text: `${listed.listKind} is a list of ${listed.kind}`,
    items: `List of ${plural}. More info: ${CONVENTIONS}`,
    metadata: described(`Standard list metadata. More info: ${CONVENTIONS}#types-kinds`),
  });
}

function listWith(
  { group, version, listKind, item }: ListedKind,
  members: {
    readonly docs: TypeDocs;
    readonly text: string | undefined;
    readonly items: string | undefined;
    readonly metadata: Schema;
  },
): Schema {
  return {
    ...described(members.text),
    type: 'object',
    required: ['items'],
    properties: {
      ...kindProperties(members.docs),
      items: { ...described(members.items), type: 'array', items: schemaReference(item) },
      metadata: { ...members.metadata, allOf: [schemaReference(schemaName('ListMeta'))] },
    },
    'x-kubernetes-group-version-kind': [{ group, version, kind: listKind }],
  };
}
