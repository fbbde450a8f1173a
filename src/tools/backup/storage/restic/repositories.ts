// The repositories of one location, as this machine reaches them. The key of a namespace's
// repository is derived from the master key of the main one, so it reveals no password.
import { createHmac } from 'node:crypto';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { warningOf } from '../../../../core/base/pure/warning.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { runRestic, TIMED_OUT, type LocalCall } from './local-restic.ts';
import { volumeRepository } from './location.ts';
import {
  checkVersion,
  lastErrorsOf,
  RESTIC_EXIT,
  resticSummaryOf,
  stdoutOrThrow,
  untrustedAdviceOf,
} from './outcome.ts';

export type LocalRestic = (
  words: readonly string[],
  streams?: Pick<LocalCall, 'stdin' | 'onStdout' | 'timeoutMs'>,
) => Promise<ExecOutcome>;

type KeyHolder = 'namespace' | 'administrator';

/**
 * The timeout for the first contact with a location. Once the location has answered, restic's own
 * timeouts apply.
 */
const FIRST_CONTACT_MS_MAX = 30_000;
const PASSWORDS = ['RESTIC_PASSWORD', 'RESTIC_PASSWORD_FILE', 'RESTIC_PASSWORD_COMMAND'];
const OF_ONE_REPOSITORY = ['RESTIC_REPOSITORY', 'RESTIC_REPOSITORY_FILE', 'RESTIC_KEY_HINT'];

const without = (environment: Environment, names: readonly string[]) =>
  Object.fromEntries(Object.entries(environment).filter(([name]) => !names.includes(name)));

export class Repositories {
  readonly base: string;
  readonly environment: Environment;
  readonly work: OperationContext;
  /**
   * The main repository, which holds the backup descriptions and the objects. Its password never
   * leaves this machine.
   */
  readonly main: LocalRestic;
  #masterKey: string | undefined;
  readonly #keyIds = new Map<string, Record<KeyHolder, string | undefined>>();
  readonly #withOtherPassword = new Set<string>();

  constructor(base: string, environment: Environment, work: OperationContext) {
    this.base = base;
    this.environment = environment;
    this.work = work;
    this.main = this.#restic(base);
  }

  /** Returns false if there is no repository yet. Throws OrdinalError `ORD_RESTIC`. */
  async open(): Promise<boolean> {
    const { stdout } = await this.main(['version']);
    checkVersion(stdout.toString(), 'this machine', 'install restic, and put it on the PATH');
    if (!PASSWORDS.some((name) => this.environment[name])) {
      const action = 'set RESTIC_PASSWORD or RESTIC_PASSWORD_FILE, and keep a copy in a safe place';
      throw new OrdinalError('ORD_RESTIC', `there is no password for ${this.base}`, { action });
    }
    const exists = await this.#readMasterKey();
    if (exists && this.#hasNewline)
      this.work.warn(
        ...warningOf(
          'password-newline',
          `the password of ${this.base} ends with a newline, so it does not work when typed or read from a file`,
          `use RESTIC_PASSWORD=$'PASSWORD\\n', and note that beside your copy of it`,
        ),
      );
    return exists;
  }

  /** restic trims a password from a file or a command, and prefers those to the variable. */
  get #hasNewline(): boolean {
    const [variable = '', ...others] = PASSWORDS.map((name) => this.environment[name]);
    return /[\r\n]$/.test(variable) && !others.some(Boolean);
  }

  async #readMasterKey(): Promise<boolean> {
    const timeoutMs = Math.min(timeoutOf(this.work), FIRST_CONTACT_MS_MAX);
    const outcome = await this.main(['cat', 'masterkey', '--no-lock'], { timeoutMs });
    if (outcome.exitCode === RESTIC_EXIT.noRepository) return false;
    if (outcome.exitCode === TIMED_OUT) {
      const message = `restic cannot reach ${this.base}: ${lastErrorsOf(outcome)}`;
      throw new OrdinalError('ORD_RESTIC', message, {
        action:
          untrustedAdviceOf(outcome) ?? 'check the location, and the credentials of the storage',
      });
    }
    if (outcome.exitCode === RESTIC_EXIT.wrongPassword) {
      const action = this.#hasNewline
        ? 'RESTIC_PASSWORD ends with a newline; remove that'
        : `set RESTIC_PASSWORD to the password of this location; if a Secret had it with a trailing newline, use RESTIC_PASSWORD=$'PASSWORD\\n'`;
      const message = `restic cannot open ${this.base}: ${lastErrorsOf(outcome)}`;
      throw new OrdinalError('ORD_RESTIC', message, { action });
    }
    const key = JSON.parse(stdoutOrThrow(outcome, `open ${this.base}`).toString()) as {
      encrypt: string;
    };
    this.#masterKey = key.encrypt;
    return true;
  }

  async create(): Promise<void> {
    if (this.#masterKey !== undefined) return;
    if (this.#hasNewline) {
      const message = `RESTIC_PASSWORD ends with a newline, so nobody could open ${this.base} by typing it`;
      const action = 'remove the newline; for a Secret, use `kubectl create secret` or `echo -n`';
      throw new OrdinalError('ORD_RESTIC', message, { action });
    }
    // A failure of `init` is ignored if the repository exists afterwards, because a concurrent
    // command may have created it.
    const outcome = await this.main(['init']);
    if (!(await this.#readMasterKey())) stdoutOrThrow(outcome, `create ${this.base}`);
  }

  /** The tag of the volume snapshots that belong to the backups in this main repository. */
  get tag(): string {
    return `ordinal=${this.#derive('location').slice(0, 8)}`;
  }

  keyOf(namespace: string): string {
    return this.#derive(`namespace ${namespace}`);
  }

  /**
   * Records the key IDs from the output of `restic key list`. The output is untrusted, because a
   * tenant may control the helper pod that printed it.
   */
  noteKeys(namespace: string, listing: Buffer): void {
    const idOf = (isCurrent: boolean) =>
      new RegExp(`"current":${isCurrent},"id":"([0-9a-f]{8,64})"`).exec(listing.toString())?.[1];
    this.#keyIds.set(namespace, { namespace: idOf(true), administrator: idOf(false) });
  }

  /**
   * Returns the variable that tells restic which key to try first. Each key that restic tries costs
   * half a second, and it tries all keys if the hint is wrong.
   */
  hintFor(namespace: string, holder: KeyHolder): Record<string, string> {
    const id = this.#keyIds.get(namespace)?.[holder];
    return id ? { RESTIC_KEY_HINT: id } : {};
  }

  /**
   * Runs restic on a namespace's repository. It falls back from the administrator's password to the
   * namespace's key, because a tenant can remove either key.
   */
  volumes(namespace: string): LocalRestic {
    const address = volumeRepository(this.base, namespace);
    const admin = this.#restic(address, this.hintFor(namespace, 'administrator'));
    const tenant = this.#restic(address, { RESTIC_PASSWORD: this.keyOf(namespace) });
    return async (words, streams) => {
      if (!this.#withOtherPassword.has(namespace)) {
        const outcome = await admin(words, streams);
        if (outcome.exitCode !== RESTIC_EXIT.wrongPassword) return outcome;
        this.#withOtherPassword.add(namespace);
        this.work.warn(
          ...warningOf(
            'other-password',
            `your password does not open ${address}, so restic alone could not restore these volumes; if you have changed it, run \`restic -r ${address} key passwd\` with the old password`,
          ),
        );
      }
      return await tenant(words, streams);
    };
  }

  /**
   * Adds the namespace's key to the namespace's repository, which is created first if `isNew` is
   * set.
   */
  async admit(namespace: string, { isNew }: { readonly isNew: boolean }): Promise<void> {
    const address = volumeRepository(this.base, namespace);
    const restic = this.#restic(address);
    if (isNew) await restic(['init']);
    const stdin = `${this.keyOf(namespace)}\n`;
    const words = ['key', 'add', '--host=ordinal', `--user=${namespace}`];
    stdoutOrThrow(await restic(words, { stdin }), `add a key to ${address}`);
  }

  #derive(purpose: string): string {
    if (this.#masterKey === undefined) throw new Error('the repository is not open');
    return createHmac('sha256', this.#masterKey).update(purpose).digest('hex');
  }

  #restic(address: string, variables: Environment = {}): LocalRestic {
    const replaced = variables['RESTIC_PASSWORD'] ? PASSWORDS : [];
    const environment = {
      ...without(this.environment, [...OF_ONE_REPOSITORY, ...replaced]),
      ...variables,
      RESTIC_REPOSITORY: address,
    };
    return (words, streams) =>
      runRestic(words, { ...streams, environment, signal: this.work.signal });
  }
}

/**
 * restic has one exit code for damage and for a failed connection. A snapshot counts as damaged
 * only if a complete check finds errors, and the snapshot cannot be read afterwards either.
 */
export async function isDamaged(restic: LocalRestic, snapshot: string): Promise<boolean> {
  const isUnreadable = async () =>
    (await restic(dumpSnapshotArguments(snapshot), { onStdout: () => {} })).exitCode === 1;
  if (!(await isUnreadable())) return false;
  const { stdout } = await restic(['check', '--read-data', '--no-lock']);
  return Number(resticSummaryOf(stdout)?.['num_errors']) > 0 && (await isUnreadable());
}

export const dumpSnapshotArguments = (snapshot: string) => ['dump', '--no-lock', snapshot, '/'];
