// Reads a configuration file field by field, and reports errors with their line numbers.
import { LineCounter, parseDocument } from 'yaml';
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { yamlFault } from '../../../core/client/connection/yaml-fault.ts';

type Path = readonly (string | number)[];

interface Source {
  /** `cluster.yaml, line 7: nodes[0].role`. */
  place(path: Path): string;
  readonly notes: string[];
}

const refusal = (message: string) => new OrdinalError('ORD_CONFIG', message);

/** A field of the file. Its accessors throw OrdinalError `ORD_CONFIG`. */
export class ConfigField {
  readonly value: unknown;
  readonly #path: Path;
  readonly #source: Source;

  constructor(value: unknown, path: Path, source: Source) {
    this.value = value ?? undefined;
    this.#path = path;
    this.#source = source;
  }

  /** `notes` receives one sentence for each setting that has no effect. */
  static parse(content: string, { name, notes }: { name: string; notes: string[] }): ConfigField {
    const lineCounter = new LineCounter();
    const text = content.replaceAll(/\r\n?/g, '\n');
    const document = parseDocument(text, { lineCounter, merge: true, logLevel: 'error' });
    const at = (offset: number | undefined) =>
      offset === undefined ? name : `${name}, line ${lineCounter.linePos(offset).line}`;
    const [error] = document.errors;
    if (error) throw refusal(`${at(error.pos[0])}: not valid YAML: ${yamlFault(error)}`);
    const place = (path: Path) => {
      const node = document.getIn(path, true) as { range?: readonly number[] } | undefined;
      const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
      return `${at(node?.range?.[0])}: ${steps.join('').replace(/^\./, '') || 'the file'}`;
    };
    try {
      return new ConfigField(document.toJS(), [], { place, notes });
    } catch (cause) {
      throw refusal(`${name}: not valid YAML: ${errorMessage(cause)}`);
    }
  }

  get isThere(): boolean {
    return this.value !== undefined;
  }

  error(message: string): OrdinalError {
    return refusal(`${this.#source.place(this.#path)} ${message}`);
  }

  /** If the field is set, records a note that it has no effect. */
  noEffect(why?: string): void {
    const reason = why === undefined ? '' : `: ${why}`;
    if (this.isThere)
      this.#source.notes.push(`${this.#source.place(this.#path)} has no effect${reason}`);
  }

  entries(): [string, ConfigField][] {
    if (!this.isThere) return [];
    if (!isJsonObject(this.value)) throw this.error('must be a map');
    return Object.keys(this.value).map((name) => [name, this.at(name)]);
  }

  /** Returns one field of a map, without checking for unknown fields. */
  at(name: string): ConfigField {
    const { value } = this;
    const member = isJsonObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
    return new ConfigField(member, [...this.#path, name], this.#source);
  }

  /** Returns the named fields of a map, and rejects any other field. */
  members<Name extends string>(...names: Name[]): Record<Name, ConfigField> {
    const unknown = this.entries().find(([name]) => !names.includes(name as Name));
    if (unknown) throw unknown[1].error(`is an unknown field (known fields: ${names.join(', ')})`);
    return Object.fromEntries(names.map((name) => [name, this.at(name)])) as Record<
      Name,
      ConfigField
    >;
  }

  items(): ConfigField[] {
    if (!this.isThere) return [];
    if (!Array.isArray(this.value)) throw this.error('must be a list');
    return this.value.map(
      (item, index) => new ConfigField(item, [...this.#path, index], this.#source),
    );
  }

  /** Numbers and booleans are converted to strings, as label values require. */
  text(): string | undefined {
    if (typeof this.value === 'object') throw this.error('must be a string');
    return (this.value as string | number | boolean | undefined)?.toString();
  }

  required(): string {
    const text = this.text();
    if (!text) throw this.error('is missing');
    return text;
  }

  oneOf<Word extends string>(...words: readonly Word[]): Word | undefined {
    const text = this.text() as Word | undefined;
    if (text === undefined || words.includes(text)) return text;
    throw this.error(`must be one of ${words.join(', ')}`);
  }

  flag(): boolean {
    // Accepts the boolean spellings of Go's YAML parser.
    const text = this.text() ?? 'false';
    if (!/^(true|yes|on|false|no|off)$/i.test(text)) throw this.error('must be true or false');
    return /^(true|yes|on)$/i.test(text);
  }

  whole(max: number): number | undefined {
    const text = this.text();
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
    throw this.error(`must be an integer from 0 to ${max}`);
  }

  port(): number | undefined {
    return this.whole(65_535);
  }

  /** Wraps a part of this field's value. Errors in the part name this field. */
  part(value: unknown): ConfigField {
    return new ConfigField(value, this.#path, this.#source);
  }

  /** Parses the field's string value as YAML. */
  document(): ConfigField {
    return ConfigField.parse(this.required(), {
      name: this.#source.place(this.#path),
      notes: this.#source.notes,
    });
  }
}
