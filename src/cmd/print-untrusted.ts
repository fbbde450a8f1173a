// Prints text that comes from a backup.

/** A backup may come from elsewhere, so its texts must not control the terminal. */
export const printUntrusted = (text: string): void =>
  void process.stdout.write(text.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));

export interface OutputOption {
  readonly output?: 'text' | 'json';
}

export const printJson = (value: unknown): void =>
  printUntrusted(`${JSON.stringify(value, null, 2)}\n`);

/** `process.exit` drops what a pipe has not taken yet. */
export const outputWritten = () => new Promise((resolve) => process.stdout.write('', resolve));
