// Explains why a database accepted no login, and names the option that helps.
import type { LoginObstacle } from './agent-messages.ts';
import { NO_PASSWORD, type Credentials } from './credentials.ts';
import type { HttpEntry } from './http-entries.ts';
import type { GivenCredentials } from './settings.ts';

interface Circumstances {
  readonly credentials: Credentials;
  readonly choice: GivenCredentials;
  readonly hasServices: boolean;
  readonly entry?: HttpEntry | undefined;
}

export function loginRefusalText(
  { error, obstacle }: { readonly error: string; readonly obstacle?: LoginObstacle | undefined },
  { credentials, choice, hasServices, entry }: Circumstances,
): string {
  if (entry) {
    const keys =
      obstacle === 'login' ? 'user, password, password-secret or headers' : 'port and requests';
    return `no write succeeded (${error}); correct the ${keys} of \`http\` in the options file`;
  }
  if (obstacle === 'unsupported')
    return `${error}; pass --write and --read to check it with your own client`;
  if (obstacle === undefined && !hasServices)
    return `no write succeeded (${error}); pods run as plain processes here, without Services or the cluster's DNS (see \`ordinal doctor\`)`;
  if (obstacle === undefined)
    return `no write succeeded (${error}); pass --workload if the protocol is wrong, or else --write and --read`;
  if (credentials.logins.length === 0 || credentials.source === NO_PASSWORD)
    return `it needs a password, and none was found (${error}); pass --password or --password-secret NAME/KEY, and --user if needed`;
  const isGiven = choice.password !== undefined || choice.passwordSecret !== undefined;
  const remedy = isGiven
    ? 'correct it, or pass --user'
    : 'pass --password or --password-secret NAME/KEY, and --user if needed';
  return `it rejected the password from ${credentials.source} (${error}); ${remedy}`;
}
