// Upstream's serviceaccount-token-controller. It fills each Secret of type
// kubernetes.io/service-account-token with a token for the ServiceAccount that the Secret names,
// and deletes the Secret if that account no longer exists.
import type { Secret, ServiceAccount } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound, isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { secrets, serviceAccounts } from '../../../core/api/resources.ts';
import { base64 } from '../../../core/base/pure/text.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import type { Lister } from '../../../core/client/informer.ts';
import { watchEvents, watchMapped } from '../../../core/client/watches.ts';

const TYPE = 'kubernetes.io/service-account-token';
const ACCOUNT_NAME = 'kubernetes.io/service-account.name';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';

export interface TokensControllerOptions {
  /** PEM, for clients to verify the server with. */
  readonly rootCa: string;
  /** Issues a token that stays valid as long as the Secret holds it. */
  readonly issueToken: (options: {
    readonly namespace: string;
    readonly serviceAccount: { readonly name: string; readonly uid: string };
    readonly secretName: string;
  }) => string;
}

export function createTokensController(
  context: ControllerContext,
  { rootCa, issueToken }: TokensControllerOptions,
): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const secretInformer = informers.informer(secrets);
  const accountInformer = informers.informer(serviceAccounts);
  const api = client.resource(secrets);

  const accountOf = createAccountFinder(context, accountInformer.lister);
  const fill = async (secret: Secret, account: ServiceAccount): Promise<void> => {
    const filled = filledSecret(secret, account, { rootCa, issueToken });
    if (filled) await api.update(filled);
  };

  const tokensIn = (some: readonly Secret[]) =>
    some.filter(({ type }) => type === TYPE).map((secret) => keyOf(secret));

  return createController({
    name: 'serviceaccount-token',
    watches: [
      watchMapped(secretInformer, (secret) => tokensIn([secret])),
      watchEvents(accountInformer, ({ enqueue }) => ({
        delete: (account) =>
          tokensIn(secretInformer.lister.list(namespaceOf(account))).forEach(enqueue),
      })),
    ],
    clock,
    logger,
    metrics,
    async reconcile(key) {
      const { namespace, name } = splitKey(key);
      const secret = secretInformer.lister.get({ namespace, name });
      if (!secret || secret.type !== TYPE) return;
      const account = await accountOf(secret);
      try {
        if (account) await fill(secret, account);
        else await api.delete({ namespace, name }, { preconditions: { uid: uidOf(secret) } });
      } catch (error) {
        if (!isNotFoundOrConflict(error)) throw error;
      }
    },
  });
}

type FindAccount = (secret: Secret) => Promise<ServiceAccount | undefined>;

/** Finds the account that a Secret names; undefined if it was deleted or recreated. */
function createAccountFinder(
  { client }: ControllerContext,
  cache: Lister<ServiceAccount>,
): FindAccount {
  return async (secret) => {
    const { annotations = {} } = secret.metadata;
    const { [ACCOUNT_NAME]: name = '', [ACCOUNT_UID]: uid = '' } = annotations;
    const key = { namespace: namespaceOf(secret), name };
    const isIt = (account: ServiceAccount | undefined) =>
      account !== undefined && (uid === '' || uidOf(account) === uid);
    const cached = cache.get(key);
    if (isIt(cached)) return cached;
    // Confirm with a live read, because the Secret is deleted if its account is missing.
    const found = await client.resource(serviceAccounts).get(key).catch(ignoring(isNotFound));
    return isIt(found) ? found : undefined;
  };
}

/** The Secret with its missing data filled in, or undefined if it is complete. */
function filledSecret(
  secret: Secret,
  account: ServiceAccount,
  { rootCa, issueToken }: TokensControllerOptions,
): Secret | undefined {
  const { data = {}, metadata } = secret;
  const namespace = namespaceOf(secret);
  const ca = base64(rootCa);
  if (data['ca.crt'] === ca && data['namespace'] && data['token']) return undefined;
  const serviceAccount = { name: nameOf(account), uid: uidOf(account) };
  const issue = () => issueToken({ namespace, serviceAccount, secretName: nameOf(secret) });
  const annotations = {
    ...metadata.annotations,
    [ACCOUNT_NAME]: serviceAccount.name,
    [ACCOUNT_UID]: serviceAccount.uid,
  };
  return {
    ...secret,
    metadata: { ...metadata, annotations },
    data: {
      ...data,
      'ca.crt': ca,
      namespace: data['namespace'] || base64(namespace),
      token: data['token'] || base64(issue()),
    },
  };
}
