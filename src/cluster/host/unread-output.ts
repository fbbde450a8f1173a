// A server keeps running when the reader of its output stops: `ordinal up | head -1`.

/** Ignores write errors, which would end the process (EPIPE). */
export function tolerateUnreadOutput(): void {
  for (const output of [process.stdout, process.stderr]) output.on('error', () => {});
}
