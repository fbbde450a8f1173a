// The output and the exit code of the commands that stand in for kubectl.
import type { StatusError } from '../../core/api/meta/status-error.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { printMessage } from '../../core/shell/terminal-message.ts';

/** Resolves when the output is written. Ends the command if its reader, such as `head`, is gone. */
export const write = (output: string | Buffer, stream: NodeJS.WriteStream = process.stdout) =>
  new Promise<void>((resolve) => {
    stream.write(output, (error) => (error ? process.exit(1) : resolve()));
  });

export const printLine = (line: string) => write(`${terminalLine(line)}\n`);

export const printNote = (line: string) => printMessage(terminalLine(line));

/** The command goes on with the other objects, and fails at its end. */
export function reportRefusal({ status, message }: StatusError): void {
  printNote(`Error from server${status.reason ? ` (${status.reason})` : ''}: ${message}`);
  process.exitCode = 1;
}
