// Whom the requests of a bench go to, and what a server without controllers lacks for pods.
import { openCluster } from '../../dist/index.js';
import { openConnection } from './raw-client.mjs';

/** The current context of any kubeconfig, as JSON: `server`, `token`, and options of TLS. */
export async function targetOf(kubeconfig) {
  const { connection } = openCluster({ kubeconfig });
  const { server, ca, insecureSkipTlsVerify, tlsServerName: servername } = connection;
  const token = await (typeof connection.token === 'function'
    ? connection.token()
    : connection.token);
  const { cert, key } = (await connection.identity?.()) ?? connection;
  const [pemOfCa, pemOfCert, pemOfKey] = [ca, cert, key].map((pem) => pem?.toString());
  return {
    server: server.replace(/\/$/, ''),
    token,
    ca: pemOfCa,
    cert: pemOfCert,
    key: pemOfKey,
    servername,
    rejectUnauthorized: insecureSkipTlsVerify !== true,
  };
}

/** For load-client.mjs, which is told by its environment: others can read arguments. */
export const environmentWith = (options) => ({ ...process.env, LOAD: JSON.stringify(options) });

/** Without controllers nobody makes the account that pods need; elsewhere it is there. */
export async function createAccount(target) {
  const connection = await openConnection(target);
  const path = '/api/v1/namespaces/default/serviceaccounts';
  const body = JSON.stringify({ metadata: { name: 'default' } });
  await connection.send({ method: 'POST', path, body });
  connection.close();
}
