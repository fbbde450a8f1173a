// A running API server edge over any handler, with fresh certificates, for tests of this module.
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { systemClock, type Clock } from '../../../core/base/clock.ts';
import { silentLogger, type Logger } from '../../../core/base/logger.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { MASTERS_GROUP, type ApiHandler } from '../api-request.ts';
import type { AuditPolicy } from '../audit/audit-policy.ts';
import { createAuthorizer } from '../authorization/authorizer.ts';
import { bootstrapPolicy } from '../authorization/bootstrap-policy.ts';
import {
  createAuthenticator,
  createTokenReviewer,
  type TokenReviewer,
} from '../identity/authentication.ts';
import {
  ensureCertificates,
  type CertificateFiles,
  type Certificates,
} from '../identity/certificates.ts';
import { createServer, type ApiServer } from '../server.ts';
import { versionInfo } from '../version.ts';
import { createTestApi } from './test-api.ts';

/** Certificate files in memory. */
export function memoryFiles(): CertificateFiles & { names(): string[] } {
  const files = new Map<string, string>();
  return {
    read: async (name) => files.get(name),
    write: async (name, data) => void files.set(name, data),
    names: () => [...files.keys()].toSorted(),
  };
}

const files = memoryFiles();

export interface TestHttpsServer {
  readonly server: ApiServer;
  readonly port: number;
  readonly certificates: Certificates;
}

export interface TestHttpsServerOptions {
  readonly reviewToken?: TokenReviewer;
  readonly audit?: (event: object) => void;
  readonly auditPolicy?: AuditPolicy;
  readonly clock?: Clock;
  readonly logger?: Logger;
  /** The resources that CRDs define. */
  readonly customResources?: () => readonly ResourceDefinition[];
}

/**
 * Starts a server with the default roles on a free port of 127.0.0.1. All servers in one process
 * share a CA.
 */
export async function startTestHttpsServer(
  handler: ApiHandler,
  options: TestHttpsServerOptions = {},
): Promise<TestHttpsServer> {
  const { reviewToken, audit, auditPolicy, customResources } = options;
  const certificates = await ensureCertificates({ files, clock: systemClock, names: [] });
  const admin = { name: 'kubernetes-admin', uid: '', groups: [MASTERS_GROUP] };
  const { store, clock } = await createTestApi();
  await bootstrapPolicy({ store, clock, random: seededRandom(1) });
  const server = createServer({
    handler,
    ...(customResources ? { customResources } : {}),
    authenticator: createAuthenticator({
      clock: systemClock,
      reviewToken: createTokenReviewer({
        tokens: new Map([[certificates.adminToken, admin]]),
        audiences: ['api'],
        ...(reviewToken ? { reviewToken } : {}),
      }),
    }),
    authorizer: createAuthorizer(store),
    audit: audit && { random: seededRandom(1), policy: auditPolicy, write: audit },
    version: versionInfo('1.36'),
    healthChecks: {},
    logger: options.logger ?? silentLogger,
    clock: options.clock ?? systemClock,
    tls: {
      key: certificates.serverKey,
      cert: certificates.serverCertificate,
      ca: certificates.ca,
    },
    listen: { host: '127.0.0.1', port: 0 },
  });
  await server.start();
  return { server, port: server.address().port, certificates };
}
