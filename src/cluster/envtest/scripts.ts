// The shell scripts that envtest runs as `etcd`, `kube-apiserver` and `kubectl`. They answer
// `--help` themselves, because envtest asks for it before every start.
import { shellQuote } from '../../core/base/pure/shell-words.ts';
import { EXTRA_CA_VARIABLE } from '../host/network/extra-cas.ts';

/** The second line of each script. */
export const SCRIPT_MARK = '# Written by `ordinal envtest`.';

/**
 * The variable that holds the value of NODE_EXTRA_CA_CERTS instead, because that variable would
 * slow down the start of Node.js.
 */
export const SAVED_CA_CERTS_VARIABLE = 'ORDINAL_EXTRA_CA_CERTS';

const ETCD_HELP = `Ordinal's replacement for etcd in envtest. It answers health checks, and has no key-value API.

  --listen-client-urls URLS     where to answer health checks
  --data-dir DIR                where the API server saves its objects when it stops
  --advertise-client-urls URLS  accepted
  --listen-peer-urls URLS       accepted
  --unsafe-no-fsync             accepted

Every other flag is ignored with a warning.`;

const API_SERVER_HELP = `Ordinal's replacement for kube-apiserver in envtest. These flags work as in kube-apiserver:

  --admission-control-config-file FILE (for PodSecurity)
  --allow-privileged (true)
  --anonymous-auth
  --api-audiences LIST
  --audit-log-path FILE
  --audit-policy-file FILE
  --authorization-mode LIST (AlwaysAllow, AlwaysDeny, Node, RBAC)
  --bind-address IP
  --cert-dir DIR
  --client-ca-file FILE
  --disable-admission-plugins LIST
  --emulated-version VERSION
  --enable-admission-plugins LIST
  --etcd-servers URL
  --feature-gates LIST
  --secure-port PORT
  --service-account-issuer URL
  --service-account-key-file FILE
  --service-account-signing-key-file FILE
  --service-cluster-ip-range CIDR
  --tls-cert-file FILE
  --tls-private-key-file FILE
  --token-auth-file FILE
  --v LEVEL
  --version

Every other flag is ignored with a warning. "ordinal envtest --help" lists the environment variables.`;

function serverScript(help: string, command: readonly string[]): string {
  return `#!/bin/sh
${SCRIPT_MARK}
for word; do
  case $word in -h | --help) printf '%s\\n' ${shellQuote(help)}; exit 0 ;; esac
done
export ${SAVED_CA_CERTS_VARIABLE}="\${${EXTRA_CA_VARIABLE}-}"
unset ${EXTRA_CA_VARIABLE}
exec ${command.map(shellQuote).join(' ')} "$@"
`;
}

/**
 * A script that runs the first real kubectl on the PATH, because Ordinal ships none. It skips
 * copies of itself, whose folder may also be on the PATH.
 */
const KUBECTL_SCRIPT = `#!/bin/sh
${SCRIPT_MARK}
set -f
IFS=:
for folder in $PATH; do
  file=$folder/kubectl
  [ -f "$file" ] && [ -x "$file" ] || continue
  head -c 64 "$file" | grep -qF ${shellQuote(SCRIPT_MARK)} || exec "$file" "$@"
done
echo 'kubectl (Ordinal): there is no kubectl on the PATH; install it, or set TEST_ASSET_KUBECTL' >&2
exit 127
`;

/** The text of each script by its name, given the commands that start the two servers. */
export function envtestScripts(commands: {
  readonly etcd: readonly string[];
  readonly apiServer: readonly string[];
}): Record<string, string> {
  return {
    etcd: serverScript(ETCD_HELP, commands.etcd),
    'kube-apiserver': serverScript(API_SERVER_HELP, commands.apiServer),
    kubectl: KUBECTL_SCRIPT,
  };
}
