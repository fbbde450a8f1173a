// Prints text that comes from a backup.

/** A backup may come from elsewhere, so its texts must not control the terminal. */
export const printUntrusted = (text: string): void =>
  void process.stdout.write(text.replaceAll(/[^\P{Cc}\n\t]/gu, '?'));
