// Runs operators in the server's process. Their kinds are served from the start. An operator is
// loaded when the first object of its kind appears, and uses the API like any other client. Part of
// the composition root.
import { defineResource } from '../../core/api/define-resource.ts';
import type { CustomResourceDefinition } from '../../core/api/generated/types.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import { loadWhenNeeded } from '../../core/client/load-when-needed.ts';
import type { Certificates } from '../apiserver/identity/certificates.ts';

export interface EmbeddedOperator {
  readonly name: string;
  readonly definition: CustomResourceDefinition;
  create(connection: HttpConnection, logger: Logger): Runnable;
}

interface Settings {
  readonly operators?: readonly EmbeddedOperator[];
  readonly podListen: { readonly host: string; readonly port: number } | undefined;
}

export function createOperators(
  { operators = [], podListen }: Settings,
  context: ControllerContext,
  { url, certificates }: { url: string; certificates: Certificates },
): Runnable[] {
  const { ca, adminToken: token } = certificates;
  // Prefers the address that pods use, because the host's addresses are unreachable from the
  // cluster's network namespace.
  const server = podListen ? `https://${podListen.host}:${podListen.port}` : url;
  return operators.map((operator) => {
    const { group, names, versions } = operator.definition.spec;
    const version = versions.find(({ storage }) => storage)?.name ?? '';
    const resource = defineResource({ group, version, kind: names.kind, plural: names.plural });
    const logger = context.logger.child({ controller: operator.name });
    const create = () => operator.create({ server, ca, token }, logger);
    return loadWhenNeeded({ resource, load: async () => create }, { ...context, logger });
  });
}
