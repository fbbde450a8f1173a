// Somebody who follows one guide on a cluster of their own, without kubectl.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { at } from '../../support/source-files.ts';
import { runCommand } from '../support/kubectl.ts';
import { TestServer } from '../support/server.ts';
import {
  BACKUP_TIME,
  commandsOfPage,
  constantPart,
  expectShownOutput,
  manifestOfPage,
  type PageCommand,
} from '../support/shown-output.ts';

const NAS = '/mnt/nas';
/** The cluster's ID in `backup list`, and the dozens of objects that every new cluster has. */
const VARYING = [/ [0-9a-f]{8}$/g, /\d\d(?= already existed)/g];
const COMMAND_TIMEOUT_MS = 300_000;

export class Reader {
  /** The working directory, which also stands for /mnt/nas. */
  readonly folder = mkdtempSync(join(tmpdir(), 'ordinal-reader-'));
  readonly variables: Record<string, string> = {};
  /** What the reader types for a placeholder, or for the time in the name of a backup. */
  readonly placeholders = new Map<string, string>();
  readonly #path: string;
  readonly #ahead: PageCommand[];
  #server: TestServer | undefined;

  private constructor(page: string) {
    this.#path = `docs/guides/${page}`;
    this.#ahead = commandsOfPage(this.#path);
  }

  /** Fails if the page shows output of a command that `story` has not followed. */
  static async reads(page: string, story: (reader: Reader) => Promise<void>): Promise<void> {
    const reader = new Reader(page);
    onTestFinished(async () => {
      await reader.#server?.dispose();
      rmSync(reader.folder, { recursive: true, force: true });
    });
    reader.#install();
    await reader.newCluster();
    await story(reader);
    const unchecked = reader.#ahead.filter(({ shown }) => shown !== undefined);
    expect(unchecked, `no test compares this output of ${page}`).toEqual([]);
    const fences = readFileSync(at(reader.#path), 'utf8').matchAll(/^```(\w*)\n[^]*?^```$/gm);
    for (const [block, language] of fences) {
      expect(language, `output belongs in a console block:\n${block}`).toMatch(
        /^(console|yaml|ts)$/,
      );
    }
  }

  /** Only these programs are in the PATH, because some advice depends on whether kubectl is. */
  #install(): void {
    const programs = { node: process.execPath, ordinal: at('bin/ordinal.js'), sed: '/bin/sed' };
    mkdirSync(join(this.folder, 'bin'));
    for (const [name, path] of Object.entries(programs)) {
      symlinkSync(path, join(this.folder, 'bin', name));
    }
    for (const name of ['db.yaml', 'web.yaml']) {
      this.save(name, readFileSync(new URL(name, import.meta.url), 'utf8'));
    }
  }

  get server(): TestServer {
    if (!this.#server) throw new Error('the reader has no cluster');
    return this.#server;
  }

  /** Deletes the present cluster. No schedule runs, because its bucket does not exist. */
  async newCluster(...flags: readonly string[]): Promise<void> {
    await this.#server?.dispose();
    this.#server = new TestServer('--controllers', '*,-cronjob', ...flags);
    await this.#server.start();
  }

  save(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  manifestWith(text: string): string {
    return manifestOfPage(this.#path, text);
  }

  /** Runs a script in the reader's shell, and returns both output streams. */
  async run(script: string, exitCode = 0): Promise<string> {
    let typed = script.replaceAll(NAS, this.folder);
    for (const [name, value] of this.placeholders) typed = typed.replaceAll(name, value);
    const env = {
      ...this.server.environment,
      ...this.variables,
      PATH: join(this.folder, 'bin'),
      ORDINAL_MIN_READY: '1s',
    };
    const { code, stdout, stderr } = await runCommand(
      ['/bin/bash', '-eo', 'pipefail', '-c', `exec 2>&1\n${typed}`],
      { env, cwd: this.folder, timeoutMs: COMMAND_TIMEOUT_MS },
    );
    expect(code, `${script}\n${stdout}${stderr}`).toBe(exitCode);
    return stdout.replaceAll(this.folder, NAS);
  }

  /** Runs the next command under a heading, and compares its output with that of the page. */
  async next(section: string, { exitCode = 0 } = {}): Promise<void> {
    const step = this.#ahead.find((command) => command.section === section);
    if (!step) throw new Error(`${this.#path} has no further command under "${section}"`);
    this.#ahead.splice(this.#ahead.indexOf(step), 1);
    const printed = await this.run(step.command, exitCode);
    expectShownOutput(step, printed, VARYING);
    this.#noteBackups(step.shown ?? '', printed);
  }

  /** Runs all remaining commands under a heading. */
  async follow(section: string): Promise<void> {
    do await this.next(section);
    while (this.#ahead.some((step) => step.section === section));
  }

  /** A name on the page stands for the backup that was printed in its place, on the whole page. */
  #noteBackups(shown: string, printed: string): void {
    const lines = printed.split('\n');
    for (const line of shown.split('\n')) {
      const wanted = constantPart(line, VARYING);
      const index = lines.findIndex((candidate) => constantPart(candidate, VARYING) === wanted);
      const real = index === -1 ? [] : (lines.splice(index, 1)[0]?.match(BACKUP_TIME) ?? []);
      for (const [position, name] of (line.match(BACKUP_TIME) ?? []).entries()) {
        const value = real[position];
        if (value === undefined) continue;
        expect(value, `${name} names two backups`).toBe(this.placeholders.get(name) ?? value);
        this.placeholders.set(name, value);
      }
    }
  }
}
