// Locates the parts of a kubeconfig in its text, and computes the splices that replace them.
import { isMap, isScalar, isSeq, parseDocument, stringify, type Pair, type YAMLSeq } from 'yaml';

/** Replaces the text from `from` up to, but excluding, `to`. */
export interface Splice {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** Carries out splices that do not overlap. */
export function splice(text: string, splices: readonly Splice[]): string {
  // Applies splices from the end so that offsets stay valid. Splices at one offset keep their
  // order.
  const ordered = splices.toReversed().toSorted((a, b) => b.from - a.from);
  return ordered.reduce(
    (result, { from, to, text: piece }) => result.slice(0, from) + piece + result.slice(to),
    text,
  );
}

/** kubectl reads YAML 1.1, in which `on`, `no` and `y` are booleans unless they are quoted. */
const FOR_KUBECTL = { version: '1.1' } as const;

type RootPair = Pair<unknown, unknown>;

/**
 * YAML text in block style. Splices are invalid for other styles, so the caller must check the
 * result.
 */
export class YamlText {
  readonly #text: string;
  readonly #lineEnd: string;
  readonly #pairs: readonly RootPair[];

  constructor(text: string) {
    const { contents } = parseDocument(text, { keepSourceTokens: true });
    this.#text = text;
    this.#lineEnd = text.includes('\r\n') ? '\r\n' : '\n';
    this.#pairs = isMap(contents) ? (contents.items as RootPair[]) : [];
  }

  /** Adds an item to a list, replacing any item of the same name. */
  setItem(list: string, item: Readonly<Record<string, unknown>>): Splice[] {
    const pair = this.#pair(list);
    if (!pair) return [this.#insert(this.#end(), `${list}:\n${itemText(item, 0)}`)];
    const items = itemsOf(pair.value);
    const [first] = items;
    if (first) {
      const indent = first.from - this.#lineStart(first.from);
      const old = items.find(({ name }) => name === item['name']);
      const last = items.at(-1) ?? first;
      const text = itemText(item, indent);
      if (!old) return [this.#insert(this.#lineEndAfter(last.to), text)];
      const from = this.#lineStart(old.from);
      return [{ ...this.#insert(this.#lineEndAfter(old.to), text), from }];
    }
    const { from, to } = this.#valueRange(pair);
    const after = this.#insert(this.#lineEndAfter(to), itemText(item, 0));
    return [{ from, to, text: '' }, after];
  }

  removeItem(list: string, name: string): Splice[] {
    const pair = this.#pair(list);
    const items = pair ? itemsOf(pair.value) : [];
    const item = items.find((candidate) => candidate.name === name);
    if (!pair || !item) return [];
    const from = this.#lineStart(item.from);
    const removal = { from, to: this.#lineEndAfter(item.to), text: '' };
    if (items.length > 1) return [removal];
    const colon = this.#valueRange(pair).from;
    return [{ from: colon, to: colon, text: ' []' }, removal];
  }

  setCurrent(name: string): Splice[] {
    const value = name === '' ? '""' : stringify(name, FOR_KUBECTL).trim();
    const pair = this.#pair('current-context');
    if (pair) return [{ ...this.#valueRange(pair), text: ` ${value}` }];
    return [this.#insert(this.#end(), `current-context: ${value}\n`)];
  }

  #pair(key: string): RootPair | undefined {
    return this.#pairs.find((pair) => isScalar(pair.key) && pair.key.value === key);
  }

  /** The text range from just after the key's colon to the end of its value. */
  #valueRange({ key, value }: RootPair): { from: number; to: number } {
    const from = this.#text.indexOf(':', rangeOf(key)[1]) + 1;
    return { from, to: Math.max(from, isSeq(value) && !value.flow ? from : rangeOf(value)[1]) };
  }

  /** The end of the last line with content. */
  #end(): number {
    const last = this.#pairs.at(-1);
    return last ? this.#lineEndAfter(Math.max(rangeOf(last.key)[1], rangeOf(last.value)[1])) : 0;
  }

  #insert(at: number, text: string): Splice {
    const isBehindText = at > 0 && this.#text[at - 1] !== '\n';
    const lines = `${isBehindText ? '\n' : ''}${text}`;
    return { from: at, to: at, text: lines.replaceAll('\n', this.#lineEnd) };
  }

  #lineStart(at: number): number {
    return this.#text.lastIndexOf('\n', at - 1) + 1;
  }

  /** The offset at which the next line starts, or `at` if a line starts there. */
  #lineEndAfter(at: number): number {
    if (at > 0 && this.#text[at - 1] === '\n') return at;
    const end = this.#text.indexOf('\n', at);
    return end < 0 ? this.#text.length : end + 1;
  }
}

function rangeOf(node: unknown): readonly [number, number] {
  const range = (node as { range?: readonly [number, number, number] } | undefined)?.range;
  return range ? [range[0], range[1]] : [0, 0];
}

interface ItemPlace {
  readonly name: unknown;
  /** The offset of the item's dash. */
  readonly from: number;
  readonly to: number;
}

function itemsOf(value: unknown): ItemPlace[] {
  if (!isSeq(value)) return [];
  const tokens = (value as YAMLSeq & { srcToken?: { items?: readonly SeqToken[] } }).srcToken;
  return value.items.map((item, index) => ({
    name: isMap(item) ? item.get('name') : undefined,
    from: tokens?.items?.[index]?.start.find(({ type }) => type === 'seq-item-ind')?.offset ?? 0,
    to: rangeOf(item)[1],
  }));
}

interface SeqToken {
  readonly start: readonly { readonly type: string; readonly offset: number }[];
}

/** Formats a list item as kubectl does, with the dash aligned to the list's key. */
function itemText(item: Readonly<Record<string, unknown>>, indent: number): string {
  const lines = stringify([item], { ...FOR_KUBECTL, lineWidth: 0, indentSeq: false })
    .trimEnd()
    .split('\n');
  return lines.map((line) => `${' '.repeat(indent)}${line}\n`).join('');
}
