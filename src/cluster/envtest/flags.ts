// The command line of a Kubernetes component, read as Go's pflag reads it. It remembers which flags
// were read, so that every other flag gets a warning.
import { readFileSync, statSync } from 'node:fs';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';

/**
 * The size limit of a file that a flag names. It far exceeds any certificate bundle, token file or
 * admission configuration.
 */
const FILE_BYTES_MAX = 4 * 1024 * 1024;

/** An error that names the flag. */
export function flagError(name: string, problem: string, cause?: unknown): OrdinalError {
  return new OrdinalError('ORD_ENVTEST', `--${name} ${problem}`, { cause });
}

/** The content of the file that a flag names. Throws OrdinalError `ORD_ENVTEST`. */
export function readFlagFile(name: string, path: string): string {
  try {
    const file = statSync(path);
    if (!file.isFile()) throw new Error('it is not a regular file');
    if (file.size > FILE_BYTES_MAX) throw new Error(`it exceeds ${FILE_BYTES_MAX / 2 ** 20} MiB`);
    return readFileSync(path, 'utf8');
  } catch (cause) {
    throw flagError(name, `names ${path}, which cannot be read: ${errorMessage(cause)}`, cause);
  }
}

/** Go's strconv.ParseBool; undefined for any other text. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(1|t|T|true|TRUE|True)$/.test(text)) return true;
  return /^(0|f|F|false|FALSE|False)$/.test(text) ? false : undefined;
}

/** All methods throw OrdinalError `ORD_ENVTEST` for an invalid value. */
export class Flags {
  readonly #values = new Map<string, string[]>();
  readonly #read = new Set<string>();
  readonly #warnings: string[] = [];

  constructor(words: readonly string[]) {
    // Older templates of envtest produce empty arguments.
    const rest = words.filter((word) => word !== '');
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      const [, typed, attached] = /^--?([^=-][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
      if (typed === undefined) {
        throw new OrdinalError('ORD_ENVTEST', `the argument "${word}" is not a flag`);
      }
      const isSwitch = rest[0]?.startsWith('-') ?? true;
      const value = attached ?? (isSwitch ? undefined : rest.shift()) ?? 'true';
      const name = typed.replaceAll('_', '-');
      this.#values.set(name, [...(this.#values.get(name) ?? []), value]);
    }
  }

  /** The value of each occurrence of a flag that can be repeated. */
  all(name: string): readonly string[] {
    this.#read.add(name);
    return (this.#values.get(name) ?? []).filter((value) => value !== '');
  }

  /** The last value. An empty one counts as none. */
  text(name: string): string | undefined {
    this.#read.add(name);
    return this.#values.get(name)?.at(-1) || undefined;
  }

  /** The comma-separated items of all occurrences. */
  list(name: string): string[] {
    const items = this.all(name).flatMap((value) => value.split(','));
    return items.map((item) => item.trim()).filter((item) => item !== '');
  }

  boolean(name: string): boolean | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = parseBoolean(text);
    if (value === undefined) throw flagError(name, `must be true or false, not "${text}"`);
    return value;
  }

  integer(name: string, max: number): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
    throw flagError(name, `must be an integer from 0 to ${max}, not "${text}"`);
  }

  /** The content of the file that the flag names. */
  file(name: string): string | undefined {
    const path = this.text(name);
    return path === undefined ? undefined : readFlagFile(name, path);
  }

  /** Records that a flag, or one of its values, is not honoured. */
  ignore(what: string, reason: string): void {
    this.#warnings.push(`--${what} is ignored: ${reason}`);
  }

  /** Call it last, because it warns about flags that have not been read. */
  warnings(): string[] {
    const unread = [...this.#values.keys()].filter((name) => !this.#read.has(name));
    const unsupported = unread.map((name) => `--${name} is ignored: Ordinal does not support it`);
    return [...this.#warnings, ...unsupported];
  }
}
