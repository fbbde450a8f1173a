// Changes one field of a running object in each row of a table, and requires one of three outcomes:
// the live objects follow, the edit is refused, or `plan` and `why` say what it does not reach.
import {
  ignoring,
  isNotFound,
  namespaces,
  openCluster,
  systemClock,
  type Client,
  type KubernetesObject,
  type ResourceDefinition,
} from 'ordinalset';
import type { ControlPlane } from 'ordinalset/testing';
import { describe, expect, test } from 'vitest';
import type {
  CustomResourceDefinition,
  JSONSchemaProps,
} from '../../src/core/api/generated/types.ts';
import type { Json } from '../../src/core/api/meta/object.ts';
import { applyMergePatch } from '../../src/core/api/meta/patch/merge-patch.ts';
import { reportedStall } from '../../src/core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { forecast } from '../../src/tools/explain/forecast.ts';
import { noteText } from '../../src/tools/explain/published.ts';
import { why } from '../../src/tools/explain/why.ts';
import { until } from '../e2e/support/until.ts';

/** The object `db` in a namespace of its own. */
export class Subject {
  readonly client: Client;
  readonly namespace: string;
  readonly #resource: ResourceDefinition;

  constructor(client: Client, resource: ResourceDefinition, namespace: string) {
    this.client = client;
    this.#resource = resource;
    this.namespace = namespace;
  }

  get<T extends KubernetesObject>(resource: ResourceDefinition<T>, name: string) {
    const place = { namespace: this.namespace, name };
    return this.client.resource(resource).get(place).catch(ignoring(isNotFound));
  }

  async list<T extends KubernetesObject>(resource: ResourceDefinition<T>): Promise<T[]> {
    return (await this.client.resource(resource).list({ namespace: this.namespace })).items;
  }

  /** `name` may be followed by a subresource, as in `db-0/status`. */
  patch<T extends KubernetesObject>(resource: ResourceDefinition<T>, name: string, body: object) {
    const [object = '', subresource] = name.split('/');
    const place = { namespace: this.namespace, name: object, ...(subresource && { subresource }) };
    return this.client.resource(resource).patch(place, { type: 'merge', body });
  }

  /** The three kinds have the same conditions, so all of them are typed as sets. */
  async own(): Promise<AnySet> {
    return (await this.get(this.#resource, 'db')) as AnySet;
  }

  /** Changes the spec, and waits until the controller has seen that. */
  async change(spec: object): Promise<void> {
    const { metadata } = await this.patch(this.#resource, 'db', { spec });
    const seen = async () => (await this.own()).status?.observedGeneration === metadata.generation;
    await this.until('the edit is observed', seen);
  }

  async until(what: string, look: () => Promise<unknown>): Promise<void> {
    let status = '';
    const lookAndNote = async () => {
      status = JSON.stringify((await this.own())?.status);
      return Boolean(await look());
    };
    await until(what, lookAndNote, {
      seconds: 100,
      everyMs: 100,
      show: () => status,
    });
  }

  /** Waits until the condition has this reason. */
  reports(type: string, reason: string): Promise<void> {
    return this.until(`${type} is ${reason}`, () => this.hasReason(type, reason));
  }

  async hasReason(type: string, reason: string): Promise<boolean> {
    const { conditions = [] } = (await this.own()).status ?? {};
    return conditions.some((condition) => condition.type === type && condition.reason === reason);
  }
}

type Step = (db: Subject) => Promise<unknown>;

export type Row = {
  /** The paths below `spec` that the edit changes. */
  readonly fields: readonly string[];
  /** Fields that the object is created with. */
  readonly from?: object;
  /** Prepares the situation in which the fields matter. */
  readonly before?: Step;
  /** A merge patch of the spec. */
  readonly edit: object;
  /** What the user does next, if the fields only govern later events. */
  readonly after?: Step;
} & (
  | { /** It must be false before the edit, and become true. */ readonly follows: Step }
  | { readonly isRefused: RegExp }
  | { readonly planAndWhySay: RegExp }
);

/** An edit that needs a cluster of its own. */
export interface Story {
  readonly fields: readonly string[];
  readonly run: () => Promise<void>;
}

export interface Table {
  readonly definition: CustomResourceDefinition;
  readonly resource: ResourceDefinition;
  readonly plane: () => ControlPlane;
  /** Creates the object with these fields. */
  readonly create: (db: Subject, spec: object) => Promise<unknown>;
  /** Fields that count as one, whatever they contain. */
  readonly whole?: RegExp;
  /** Parts of the schema that are no input, because the API server sets or ignores them. */
  readonly noInput?: RegExp;
  readonly foresee?: Parameters<typeof forecast>[2]['foresee'];
  readonly rows: readonly Row[];
  readonly stories?: readonly Story[];
}

function fieldsOf(schema: JSONSchemaProps, table: Table, path = ''): string[] {
  if (table.noInput?.test(path)) return [];
  const { properties } = (schema.items as JSONSchemaProps | undefined) ?? schema;
  if (!properties || table.whole?.test(path)) return [path];
  return Object.entries(properties).flatMap(([name, child]) =>
    fieldsOf(child, table, path === '' ? name : `${path}.${name}`),
  );
}

/** All values at a path, through any lists on the way. */
function valuesAt(value: unknown, [name, ...rest]: readonly string[]): unknown[] {
  if (name === undefined || value === undefined) return value === undefined ? [] : [value];
  if (Array.isArray(value)) return value.flatMap((item) => valuesAt(item, [name, ...rest]));
  return valuesAt((value as Record<string, unknown>)[name], rest);
}

export function testEveryField(table: Table): void {
  const { definition, rows, stories = [] } = table;
  describe(`an edit of a running ${definition.spec.names.kind}`, () => {
    test('has a row for each field', () => {
      const spec = definition.spec.versions[0]?.schema?.openAPIV3Schema?.properties?.['spec'] ?? {};
      const covered = new Set([...rows, ...stories].flatMap(({ fields }) => fields));
      expect([...covered].toSorted()).toEqual(fieldsOf(spec, table).toSorted());
    });
    for (const { fields, run } of stories) test(`is not ignored: ${fields.join(', ')}`, run);
    test.concurrent.each(rows.map((row, index) => [row.fields.join(', '), row, index] as const))(
      'is not ignored: %s',
      (_, row, index) => tryRow(table, row, `${table.resource.singular}-${index}`),
    );
  });
}

async function tryRow(table: Table, row: Row, namespace: string): Promise<void> {
  const db = new Subject(table.plane().client, table.resource, namespace);
  const metadata = { name: namespace };
  await db.client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  await table.create(db, row.from ?? {});
  await db.reports('Ready', 'Ready');
  await row.before?.(db);
  const { apiVersion, kind, spec } = await db.own();
  for (const path of row.fields.map((field) => field.split('.')))
    expect(valuesAt(row.edit, path), path.join('.')).not.toEqual(valuesAt(spec, path));

  if ('isRefused' in row) {
    const stall = async () => reportedStall(await db.own())?.message;
    expect(await db.change(row.edit).then(stall, String)).toMatch(row.isRefused);
  } else if ('follows' in row) {
    expect(Boolean(await row.follows(db)), 'the outcome before the edit').toBe(false);
    await db.change(row.edit);
    await row.after?.(db);
    await db.until('the live objects follow', () => row.follows(db));
  } else {
    const options = {
      clock: systemClock,
      namespace,
      ...(table.foresee && { foresee: table.foresee }),
    };
    const manifest = {
      apiVersion,
      kind,
      metadata: { namespace, name: 'db' },
      spec: applyMergePatch(spec as unknown as Json, row.edit as Json),
    };
    // The commands reach the cluster as they do for a user.
    const { client } = openCluster({ kubeconfig: table.plane().kubeconfig });
    const planned = await forecast(client, [manifest], options);
    const notes = planned.flatMap((one) => one.notes?.map(noteText) ?? []).join('\n');
    expect(notes, JSON.stringify(planned)).toMatch(row.planAndWhySay);
    await db.change(row.edit);
    const custom = kind === 'OrdinalSet' ? {} : { custom: { resource: table.resource } };
    const told = async () => JSON.stringify(await why(client, { ...options, ...custom }));
    const says = async () => row.planAndWhySay.test(await told());
    await db.until(`why says ${row.planAndWhySay}`, says);
  }
  await db.client.resource(table.resource).delete({ namespace, name: 'db' });
}
