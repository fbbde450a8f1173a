// Encodes and decodes protobuf messages from tables of their fields. It covers only the part of the
// format that the protocols between a kubelet and its plug-ins use.
import {
  expectBytes,
  expectVarint,
  wireFields,
  type Int64,
  type WireValue,
} from '../../../core/api/meta/protobuf/wire-reader.ts';
import { bytesField, varintField } from '../../../core/api/meta/protobuf/wire-writer.ts';

/** A field by its number. */
export interface Field<T> {
  readonly number: number;
  /** Includes the field tag. Returns no bytes for a value that is omitted from the message. */
  encode(value: T): Buffer;
  /** `previous` is the value from earlier occurrences of the field. */
  decode(value: WireValue, previous: T | undefined): T;
}

type Fields = Readonly<Record<string, Field<unknown>>>;
type ValueOf<F> = F extends Field<infer T> ? T : never;

/**
 * The value of a message with the fields `F`. An absent field stands for protobuf's default: empty,
 * zero or false.
 */
export type MessageOf<F extends Fields> = {
  readonly [Name in keyof F]?: ValueOf<F[Name]> | undefined;
};

export interface Codec<T> {
  encode(protoMessageCodec: T): Buffer;
  /** Throws ProtobufError. */
  decode(bytes: Buffer): T;
}

export type Message<C> = C extends Codec<infer T> ? T : never;

export function protoMessageCodec<F extends Fields>(fields: F): Codec<MessageOf<F>> {
  const names = new Map(Object.entries(fields).map(([name, { number }]) => [number, name]));
  return {
    encode(values) {
      const present = Object.entries(fields).filter(([name]) => values[name] !== undefined);
      return Buffer.concat(present.map(([name, field]) => field.encode(values[name])));
    },
    decode(bytes) {
      const found: Record<string, unknown> = {};
      for (const entry of wireFields(bytes, 'message')) {
        const name = names.get(entry.number);
        if (name !== undefined) found[name] = fields[name]?.decode(entry, found[name]);
      }
      return found as MessageOf<F>;
    },
  };
}

function signed({ low, high }: Int64): number {
  return (high | 0) * 2 ** 32 + low;
}

export const protoStringField = (number: number): Field<string> => ({
  number,
  encode: (value) => (value === '' ? Buffer.alloc(0) : bytesField(number, Buffer.from(value))),
  decode: (value) => expectBytes(value, 'text').toString('utf8'),
});

/** Also for enumerations. */
export const protoIntegerField = (number: number): Field<number> => ({
  number,
  encode: (value) => (value === 0 ? Buffer.alloc(0) : varintField(number, value)),
  decode: (value) => signed(expectVarint(value, 'integer')),
});

export const protoBoolField = (number: number): Field<boolean> => ({
  number,
  encode: (value) => protoIntegerField(number).encode(value ? 1 : 0),
  decode: (value) => signed(expectVarint(value, 'flag')) !== 0,
});

/** A message in a message. */
export const protoMessageField = <T>(number: number, codec: Codec<T>): Field<T> => ({
  number,
  encode: (value) => bytesField(number, codec.encode(value)),
  decode: (value) => codec.decode(expectBytes(value, 'message')),
});

/** Any number of messages. */
export const repeatedMessageField = <T>(number: number, codec: Codec<T>): Field<readonly T[]> => ({
  number,
  encode: (values) =>
    Buffer.concat(values.map((value) => protoMessageField(number, codec).encode(value))),
  decode: (value, previous = []) => [...previous, codec.decode(expectBytes(value, 'message'))],
});

export const repeatedStringField = (number: number): Field<readonly string[]> => ({
  number,
  encode: (values) => Buffer.concat(values.map((value) => bytesField(number, Buffer.from(value)))),
  decode: (value, previous = []) => [...previous, expectBytes(value, 'text').toString('utf8')],
});

const MAP_ENTRY = protoMessageCodec({ key: protoStringField(1), value: protoStringField(2) });

export const stringMapField = (number: number): Field<Readonly<Record<string, string>>> => {
  const entries = repeatedMessageField(number, MAP_ENTRY);
  return {
    number,
    encode: (map) => entries.encode(Object.entries(map).map(([key, value]) => ({ key, value }))),
    decode(value, previous = {}) {
      const { key = '', value: content = '' } = protoMessageField(number, MAP_ENTRY).decode(
        value,
        undefined,
      );
      return { ...previous, [key]: content };
    },
  };
};
