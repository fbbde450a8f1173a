// Seeded sequences of edits to the lists of a pod template. Each version of the template is valid.
import { DEFAULT_VERSION } from '../../../src/core/api/emulated-version.ts';
import type { PodSpec } from '../../../src/core/api/generated/types.ts';
import { jsonEqual } from '../../../src/core/api/meta/json-equal.ts';
import { mergeRule } from '../../../src/core/api/meta/merge-keys.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../src/core/api/meta/object.ts';
import { typesAt, type TypeRef } from '../../../src/core/api/meta/type-model.ts';
import { seededRandom, type Random } from '../../../src/core/base/random.ts';
import { emptyTemplate, LISTS, UNEDITED_LISTS, type ListOfTemplate } from './list-items.ts';

export interface EditStep {
  /** Such as `rename Container.env`. Empty if the file is unchanged. */
  readonly edits: readonly string[];
  readonly template: JsonObject;
  /** A strategic merge patch of the template, which somebody else sends before this step. */
  readonly otherWrite?: JsonObject;
}

export interface SequenceOptions {
  /** The value of the template's label `app`. */
  readonly app: string;
  readonly steps: number;
  readonly hasRepeatedKeys?: boolean;
  readonly hasOtherWriter?: boolean;
}

/** The place of a list in a template, whether or not the list is there. */
interface Place extends ListOfTemplate {
  readonly name: string;
  readonly parent: JsonObject;
  readonly field: string;
  readonly itemType: TypeRef;
  readonly mergeKey: string | undefined;
}

const TEMPLATE: TypeRef = { form: 'object', name: 'PodTemplateSpec' };
const EDITS_IN_A_STEP = 6;

function placesIn(parent: Json | undefined, type: TypeRef): Place[] {
  if (type.form !== 'object' || !isJsonObject(parent)) return [];
  return [...typesAt(DEFAULT_VERSION).type(type.name)!.fields].flatMap(
    ([field, { type: inner }]) => {
      const name = `${type.name}.${field}`;
      if (inner.form !== 'list') return placesIn(parent[field], inner);
      if (name in UNEDITED_LISTS) return [];
      const list = LISTS[name];
      if (!list) throw new Error(`list-items.ts has no item for ${name}`);
      const mergeKey = mergeRule(type.name, field)?.key;
      const place = { ...list, name, parent, field, itemType: inner.item, mergeKey };
      return [place, ...itemsAt(place).flatMap((item) => placesIn(item, inner.item))];
    },
  );
}

const itemsAt = ({ parent, field }: Place) => (parent[field] ?? []) as Json[];

class Editor {
  readonly #random: Random;
  #number = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  readonly below = (bound: number) => this.#random.integer(bound);
  readonly pick = <T>(choices: readonly T[]) => choices[this.below(choices.length)]!;
  readonly nextNumber = () => (this.#number += 1 + this.below(3));

  /** Gives items to the required lists of a new value, and to some of the others. */
  filled<T extends Json>(value: T, type: TypeRef): T {
    for (const place of placesIn(value, type)) {
      const isFilled = place.isRequired || this.below(place.mergeKey ? 2 : 5) === 0;
      for (let left = isFilled ? 1 + this.below(2) : 0; left > 0; left--) this.add(place);
    }
    return value;
  }

  newItem(place: Place): Json {
    return this.filled(place.item(this.nextNumber()), place.itemType);
  }

  add(place: Place): boolean {
    const items = itemsAt(place);
    const item = this.newItem(place);
    if (items.length === place.lengthMax || items.some((other) => jsonEqual(other, item)))
      return false;
    return this.insert(place, item);
  }

  insert(place: Place, item: Json): true {
    const items = itemsAt(place);
    place.parent[place.field] = items.toSpliced(this.below(items.length + 1), 0, item);
    return true;
  }
}

/** Returns false if the edit does not suit the list. */
type Edit = (place: Place, editor: Editor) => boolean;

const clear =
  (value: [] | null | undefined): Edit =>
  ({ parent, field, isRequired }) => {
    if (isRequired) return false;
    if (value === undefined) delete parent[field];
    else parent[field] = structuredClone(value);
    return true;
  };

/** An item whose merge key no other item has. */
function uniqueItem(place: Place, editor: Editor) {
  const items = itemsAt(place) as JsonObject[];
  const key = place.mergeKey;
  const item: JsonObject | undefined = editor.pick(items);
  if (!key || !item || items.some((object) => object !== item && object[key] === item[key]))
    return undefined;
  return { item, key };
}

const EDITS: Readonly<Record<string, Edit>> = {
  add: (place, editor) => editor.add(place),
  remove(place, editor) {
    const items = itemsAt(place);
    if (items.length <= (place.isRequired ? 1 : 0)) return false;
    items.splice(editor.below(items.length), 1);
    return true;
  },
  rename(place, editor) {
    const items = itemsAt(place);
    const fresh = editor.newItem(place);
    const key = place.mergeKey;
    if (items.length === 0 || items.some((item) => jsonEqual(item, fresh))) return false;
    const at = editor.below(items.length);
    items[at] = key ? { ...(items[at] as JsonObject), [key]: (fresh as JsonObject)[key]! } : fresh;
    return true;
  },
  rewrite(place, editor) {
    const { item, key = '' } = uniqueItem(place, editor) ?? {};
    if (!item) return false;
    const items = itemsAt(place);
    items[items.indexOf(item)] = { ...(editor.newItem(place) as JsonObject), [key]: item[key]! };
    return true;
  },
  reorder: (place) => itemsAt(place).reverse().length > 1,
  repeat(place, editor) {
    const { item } = uniqueItem(place, editor) ?? {};
    return !!item && !!place.twin && editor.insert(place, place.twin(item, editor.nextNumber()));
  },
  empty: clear([]),
  nullify: clear(null),
  omit: clear(undefined),
  /** As a chart renders `resources:` or `annotations:` without a value. */
  'nullify a neighbour of'({ name, parent }, editor) {
    const fields = OPTIONAL_FIELDS[name.split('.')[0]!];
    if (fields) parent[editor.pick(fields)] = null;
    return fields !== undefined;
  },
};

const OPTIONAL_FIELDS: Readonly<Record<string, string[]>> = {
  ObjectMeta: ['annotations', 'creationTimestamp'],
  PodSpec: ['nodeSelector', 'dnsPolicy', 'terminationGracePeriodSeconds'],
  Container: ['resources', 'readinessProbe', 'imagePullPolicy'],
};

function editOnce(template: JsonObject, editor: Editor, verbs: readonly string[]): string {
  const all = placesIn(template, TEMPLATE);
  // Most lists are replaced whole, but the merged ones are where an apply goes wrong.
  const merged = all.filter(({ mergeKey }) => mergeKey !== undefined);
  for (;;) {
    const verb = editor.pick(verbs);
    const place = editor.pick(editor.pick([all, merged]));
    if (EDITS[verb]!(place, editor)) return `${verb} ${place.name}`;
  }
}

/** Declares the volumes and the resource claims that the containers refer to. */
function declareReferences(template: JsonObject): void {
  const spec = template['spec'] as unknown as PodSpec;
  for (const container of [...spec.containers, ...(spec.initContainers ?? [])]) {
    for (const { name } of container.volumeMounts ?? []) {
      if (spec.volumes?.some((volume) => volume.name === name)) continue;
      (spec.volumes ??= []).push({ name, configMap: { name } });
    }
    for (const { name } of container.volumeDevices ?? []) {
      if (spec.volumes?.find((volume) => volume.name === name)?.persistentVolumeClaim) continue;
      const others = spec.volumes?.filter((volume) => volume.name !== name) ?? [];
      spec.volumes = [...others, { name, persistentVolumeClaim: { claimName: name } }];
    }
    for (const { name } of container.resources?.claims ?? []) {
      if (spec.resourceClaims?.some((claim) => claim.name === name)) continue;
      (spec.resourceClaims ??= []).push({ name, resourceClaimName: name });
    }
  }
}

/** What `kubectl set`, an injector of sidecars or a person might do. */
function otherWriteTo(template: JsonObject, editor: Editor): JsonObject {
  const { name, env } = editor.pick((template['spec'] as unknown as PodSpec).containers);
  const other = `other${editor.nextNumber()}`;
  const inContainer = (fields: JsonObject) => ({ spec: { containers: [{ name, ...fields }] } });
  return editor.pick<JsonObject>([
    { metadata: { annotations: { [other]: 'x' }, finalizers: [`example.com/${other}`] } },
    { spec: { containers: [{ name: other, image: other }], volumes: [{ name: other }] } },
    { spec: { tolerations: [{ operator: 'Exists' }], imagePullSecrets: [{ name: other }] } },
    inContainer({ image: other, env: [{ name: other, value: 'x' }] }),
    inContainer({ workingDir: `/${other}`, ports: null }),
    inContainer({ env: [{ name: env?.[0]?.name ?? other, $patch: 'delete' }] }),
  ]);
}

/** The first step creates the object. */
export function editSequence(seed: number, options: SequenceOptions): EditStep[] {
  const editor = new Editor(seed);
  const repeats = options.hasRepeatedKeys ? ['repeat', 'repeat', 'repeat'] : [];
  const verbs = [...Object.keys(EDITS).filter((verb) => verb !== 'repeat'), 'add', ...repeats];
  const template = editor.filled(emptyTemplate(options.app), TEMPLATE);
  return Array.from({ length: options.steps }, (_, step) => {
    const isWritten = step > 0 && options.hasOtherWriter && editor.below(3) > 0;
    const other = isWritten ? { otherWrite: otherWriteTo(template, editor) } : {};
    const length = editor.below(5) === 0 ? 0 : EDITS_IN_A_STEP;
    const edits = Array.from({ length }, () => editOnce(template, editor, verbs));
    declareReferences(template);
    return { edits, template: structuredClone(template), ...other };
  });
}
