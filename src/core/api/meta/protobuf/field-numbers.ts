// The protobuf field numbers of the built-in types (API-1210). In the group facts, a field without
// an explicit number gets the previous field's number plus one. `hostPath=2.1` means field 1 of the
// message in field 2, a message that JSON inlines (API-1207).
import table from '../../generated/field-numbers.json' with { type: 'json' };

/** The meaning of a field number: a field, or an inlined message. */
export type FieldSlot =
  | { readonly form: 'field'; readonly name: string }
  | { readonly form: 'inline'; readonly slots: FieldSlots };

export type FieldSlots = ReadonlyMap<number, FieldSlot>;

type Building = Map<number, { form: 'field'; name: string } | { form: 'inline'; slots: Building }>;

const built = new Map<string, FieldSlots>();

/** The slots of a type of the model; empty for types without numbers. */
export function fieldSlotsOf(type: string): FieldSlots {
  const known = built.get(type);
  if (known) return known;
  const text: string = Object.hasOwn(table, type) ? table[type as keyof typeof table] : '';
  const slots = parseSlots(text);
  built.set(type, slots);
  return slots;
}

function parseSlots(text: string): FieldSlots {
  const slots: Building = new Map();
  let path = [0];
  for (const entry of text.split(' ').filter((part) => part !== '')) {
    const [name = '', numbers] = entry.split('=');
    path = numbers === undefined ? following(path) : numbers.split('.').map(Number);
    place(slots, path, name);
  }
  return slots;
}

function following(path: readonly number[]): number[] {
  return [...path.slice(0, -1), (path.at(-1) ?? 0) + 1];
}

function place(slots: Building, [number = 0, ...rest]: readonly number[], name: string): void {
  if (rest.length === 0) {
    slots.set(number, { form: 'field', name });
    return;
  }
  const own = slots.get(number);
  const inner: Building = own?.form === 'inline' ? own.slots : new Map();
  slots.set(number, { form: 'inline', slots: inner });
  place(inner, rest, name);
}
