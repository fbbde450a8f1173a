// Exec credential plugins (`user.exec` of a kubeconfig, client.authentication.k8s.io v1 and
// v1beta1). Credentials are cached until they expire or are refused, and never appear in messages.
import { isJsonObject, stringOrEmpty, type Json, type JsonObject } from '../../api/meta/object.ts';
import type { Clock } from '../../base/clock.ts';
import { OrdinalError } from '../../base/errors.ts';
import type { HttpConnection } from './http-transport.ts';
import type { ClientIdentity } from './renewed-agent.ts';

export interface CredentialProgram {
  readonly command: string;
  readonly args: readonly string[];
  /** Added to this process's environment. */
  readonly env: Readonly<Record<string, string>>;
  /** Shown if the program is not installed. */
  readonly installHint: string;
  /** The program may read from the terminal. */
  readonly isInteractive?: boolean;
}

/** Runs a program and returns its output. Throws OrdinalError. */
export type RunProgram = (program: CredentialProgram) => Promise<string>;

export interface ExecTools {
  readonly run: RunProgram;
  readonly clock: Clock;
  /** Standard input is a terminal at which a person can answer. */
  readonly hasTerminal?: boolean;
}

export interface ExecConfig extends CredentialProgram {
  readonly apiVersion: string;
}

interface Credential {
  readonly token: string;
  readonly identity: ClientIdentity | undefined;
  readonly expiresMs: number;
  readonly sinceMs: number;
}

/** The authentication fields of a connection, backed by an exec plugin. */
export function execCredentials(
  config: ExecConfig,
  { run, clock }: ExecTools,
): Required<Pick<HttpConnection, 'token' | 'identity' | 'refused'>> {
  let asked: Promise<Credential> | undefined;
  let known: Credential | undefined;
  const ask = async () => {
    try {
      known = readCredential(await run(config), config, clock.now());
      return known;
    } finally {
      asked = undefined;
    }
  };
  const current = async () => {
    if (known && known.expiresMs > clock.now()) return known;
    return await (asked ??= ask());
  };
  return {
    token: async () => (await current()).token,
    identity: async () => (await current()).identity,
    refused(sinceMs) {
      // Renew only once if several concurrent requests are refused.
      if (known && known.sinceMs <= sinceMs) known = undefined;
      return true;
    },
  };
}

function readCredential(output: string, config: ExecConfig, nowMs: number): Credential {
  const { command, apiVersion } = config;
  const answer = parse(output);
  if (answer?.['kind'] !== 'ExecCredential') throw unusable(command, 'is not an ExecCredential');
  if (answer['apiVersion'] !== apiVersion) {
    throw unusable(
      command,
      `does not have the apiVersion ${apiVersion} that the kubeconfig specifies`,
    );
  }
  const status = isJsonObject(answer['status']) ? answer['status'] : {};
  const text = (name: string) => stringOrEmpty(status[name]);
  const token = text('token');
  const cert = text('clientCertificateData');
  const key = text('clientKeyData');
  if ((cert === '') !== (key === ''))
    throw unusable(command, 'has only one of the client certificate and the client key');
  if (token === '' && cert === '') throw unusable(command, 'has neither a token nor a certificate');
  const expiry = text('expirationTimestamp');
  const expiresMs = expiry === '' ? Infinity : Date.parse(expiry);
  if (Number.isNaN(expiresMs)) throw unusable(command, 'has an invalid expirationTimestamp');
  return { token, identity: cert === '' ? undefined : { cert, key }, expiresMs, sinceMs: nowMs };
}

function parse(text: string): JsonObject | undefined {
  try {
    const value = JSON.parse(text) as Json;
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function unusable(command: string, why: string): OrdinalError {
  return new OrdinalError(
    'ORD_CREDENTIALS',
    `the output of the credential plugin ${command} ${why}`,
    {
      action: 'Run the command in user.exec of the kubeconfig yourself, and check its output.',
    },
  );
}
